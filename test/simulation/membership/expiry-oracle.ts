// The oracle of expiry: a member removes no key of which it has a write that is younger than the lifetime.
import { type Dot, type VersionVector, lwwMap } from "@coppice/crdt";
import { type Replica, createNode } from "@coppice/replication";
import type { MembershipWorld } from "./world.ts";

export interface KeyWrite {
  readonly number: number;
  readonly group: string;
  readonly key: string;
  readonly event: Dot;
  readonly atMs: number;
  /** Of a write that has removed the key: the events that it had seen. */
  readonly removed: VersionVector | undefined;
}

type Handle = Replica<Record<string, unknown>, unknown>;

/** The package does not export the class. */
const replicas = await (async (): Promise<Handle> => {
  await using node = await createNode({});
  return Object.getPrototypeOf(await node.open("any", lwwMap())) as Handle;
})();

/**
 * Judges each `mutate` that removes keys of `groups`, and has no result. The writes of the world have one, so the others are
 * sweeps. Returns a function that ends that.
 */
export function watchExpiry(
  world: MembershipWorld,
  writes: readonly KeyWrite[],
  lifetimeMs: number,
  groups: ReadonlySet<string>,
): () => void {
  const mutate = Reflect.get(replicas, "mutate");
  replicas.mutate = function (this: Handle, ...args: Parameters<Handle["mutate"]>) {
    const group = String(this.id);
    if (!groups.has(group)) return mutate.apply(this, args);
    const [before, { vector }] = [this.value(), this.status];
    const written = mutate.apply(this, args);
    // Only the remover has the new event. A killed node may still be closing, and belongs to no site.
    const site = world.sites.find(({ node }) => node?.group(this.id)?.digest === this.status.digest);
    if (written.result !== undefined || site === undefined) return written;
    const removed = Object.keys(before).filter((key) => !(key in this.value()));
    for (const key of removed) world.count("expired", `${group} ${key} on ${site.name}`);
    const known = writes.filter(
      (write) => write.group === group && (vector[write.event.actor] ?? 0) >= write.event.seq,
    );
    for (const { number, key, atMs } of known.filter((write) => isKept(write, known))) {
      const ageMs = performance.now() - atMs;
      if (removed.includes(key) && ageMs < lifetimeMs)
        world.oracles.violate("early expiry", `${group} ${key} expires ${ageMs.toFixed(0)} ms after write ${number}`);
    }
    return written;
  } as Handle["mutate"];
  return () => void (replicas.mutate = mutate);
}

/** A removal of the whole key ends the writes that it has seen. A value that survives it has the age of the other writes. */
function isKept({ key, event, removed }: KeyWrite, known: readonly KeyWrite[]): boolean {
  return (
    removed === undefined && !known.some((other) => other.key === key && other.removed?.covers(event.actor, event.seq))
  );
}
