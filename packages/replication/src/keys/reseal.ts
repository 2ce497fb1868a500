// Fetches what the peers have of encrypted groups, writes it under the newest key, and checks the result.
import { CrdtError, type SealedState, sealedState } from "@coppice/crdt";
import { domainOf, formatGroupId } from "@coppice/storage";
import { IS_PAGE } from "#page";
import { ReplicationError } from "../error.ts";
import { type BaseNode, openRole } from "../node/base-node.ts";
import type { LocalRole } from "../node/local-role.ts";
import type { Role } from "../node/role.ts";
import type { Layered } from "../replica/layer.ts";
import { Replica } from "../replica/replica.ts";
import type { MutateOptions } from "../replica/write.ts";
import { checkTimeout, waitFor } from "../waiting.ts";
import { DeviceKeys } from "./device-keys.ts";
import type { ListDemand } from "./timed-listing.ts";

type AnyReplica = Replica<unknown, unknown>;
type Table = Required<Layered> & {
  synced(options: { signal: AbortSignal | undefined }, demand: ListDemand): Promise<void>;
};

/**
 * `replicas` returns those that `source` has open. Any peer may be the one that acknowledges, so with `ack.replicas` all linked
 * peers are read, and a peer that links meanwhile causes another round.
 */
export async function resealGroups(
  source: unknown,
  replicas: () => AnyReplica[],
  { allowLocked, ...options }: MutateOptions & { readonly allowLocked?: boolean },
): Promise<void> {
  for (const replica of replicas()) {
    const host = Replica.host(replica);
    host.checkWritable();
    host.checkAck(options);
  }
  const layer = (source as Layered)["~layer"];
  const role = layer ? openRole(layer.node as BaseNode) : (Replica.host(source as AnyReplica).environment as LocalRole);
  for (;;) {
    const heard = role.peers().map((peer) => peer.id);
    if (layer) {
      await findPartitions(role, source as Table, domainOf(layer.id), options);
      await layer.openLeftOut?.(allowLocked, options.signal);
    }
    await Promise.all(replicas().map((replica) => resealGroup(replica, options, allowLocked)));
    if (typeof options.ack !== "object" || role.peers().every((peer) => heard.includes(peer.id))) return;
  }
}

/** A server of a fleet has no peers: what the others have written is in the database. */
function isInFleet(role: Role): boolean {
  return role.findBelow !== undefined;
}

/** Each peer may have partitions of its own. */
async function findPartitions(
  role: Role,
  table: Table,
  domain: string,
  { ack, timeoutMs, signal }: MutateOptions,
): Promise<void> {
  if (!IS_PAGE && isInFleet(role)) return await table.synced({ signal }, { from: 1, timeoutMs });
  const { driver } = role;
  const replicas = typeof ack === "object" ? ack.replicas : 0;
  const roster = typeof replicas === "string" ? driver.options.rosters.get(domain) : undefined;
  const size = roster?.length ?? 2;
  const needed = replicas === "all" ? size - 1 : replicas === "majority" ? size >> 1 : replicas;
  // A peer that selects groups names no domain, so if peers are needed, the listing tells which of them have the table.
  const isLinked = (): boolean =>
    role
      .peers()
      .filter((peer) => (roster?.includes(peer.id) ?? true) && (needed || (peer.domains?.includes(domain) ?? true)))
      .length >= (needed || 1);
  if (!isLinked()) {
    if (!needed) return;
    await waitFor({
      environment: driver,
      timeoutMs: checkTimeout(timeoutMs),
      signal,
      begin: (done) => driver.subscriptions.ticks.add(() => isLinked() && done()),
      late: () => new ReplicationError("TIMEOUT", "the table was not resealed: too few peers are linked"),
    });
  }
  await table.synced({ signal }, { from: needed || 1, timeoutMs, readsAll: typeof ack === "object" });
}

async function resealGroup(replica: AnyReplica, options: MutateOptions, allowsLocked?: boolean): Promise<void> {
  const host = Replica.host(replica);
  const role = host.environment as LocalRole;
  const { driver } = role;
  const { ack, ...wait } = options;
  const { key } = host.engine();
  const device = DeviceKeys.of(driver);
  const group = driver.core.groups.get(key);
  // The core of a tab has no peers.
  const peers = !group || "holder" in driver ? role.peers() : driver.core.peersOf(group);
  const from = typeof ack === "object" ? ack.replicas : peers.length && 1;
  if (!IS_PAGE && isInFleet(role)) await replica.readBarrier({ ...wait, from: 1 });
  else if (from) await host.readBarrier({ ...wait, from }, typeof ack === "object");
  device.refresh(key);
  const state = host.engine().state as SealedState;
  // Release 0.2.0, which has only lists, promises that a stranger's writes under a wrong key stop nobody.
  const isExcused = allowsLocked ?? (!device.hasRing(key) && sealedState.hasOnlyStrays(state));
  const locked = isExcused ? 0 : sealedState.locked(state);
  const failure = `group ${formatGroupId(replica.id)} was not resealed`;
  if (locked) {
    const message = `${failure}: ${locked} writes cannot be decrypted; add their key, or pass allowLocked`;
    throw new CrdtError("NO_KEY", message);
  }
  const write = replica.mutate(() => sealedState.reseal(state), options);
  write.result();
  await write;
  if (write.result(host.loaded?.state as SealedState | undefined)) return;
  throw new ReplicationError("WRITE_REFUSED", `${failure}: a write was refused; keep the old keys, and try again`);
}
