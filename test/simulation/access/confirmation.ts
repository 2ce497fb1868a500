// The oracle of confirmation: what a member confirms, or a client reports as saved, is in a member's store.
import { VersionVector } from "@coppice/crdt";
import { type Message, Run } from "@coppice/replication/testing";
import type { RecentStates, SummedState } from "../equal-sums.ts";
import type { Host } from "./host.ts";
import { type Ledger, clientOf } from "./ledger.ts";
import { HEARTBEAT_MS, KEYS, type Stage } from "./stage.ts";

export type Claim = Omit<SummedState, "digest">;

/** What a message says that its sender has. */
export function claimOf(message: Message): Claim | undefined {
  if (message.kind === "ack") return { ...message, vector: new VersionVector([[message.actor, message.seq]]) };
  if (message.kind === "point") return message.isReply ? message : undefined;
  if (message.kind === "vector" || message.kind === "state") return { ...message.group, vector: message.vector };
  return undefined;
}

/** A server has the events that it pushes. */
function pushedBy(message: Message): Claim | undefined {
  if (message.kind !== "events") return undefined;
  const { actor, lastSeq } = Run.decode(message.run);
  return { ...message.group, vector: new VersionVector([[actor, lastSeq]]) };
}

/** What a member must not confirm to `peer` with this message. `states`: those that its sums may stand for. */
export function findUnstored(ledger: Ledger, peer: string, message: Message, states: RecentStates): string | undefined {
  const unstored = ({ key, epoch, vector }: Claim): string | undefined => {
    // The vector of a tombstone is about the epoch before it.
    if (epoch % 2 === 0) {
      const isStored = [...ledger.stores.values()].some((store) => store.epochOf(key) >= epoch);
      return isStored || !ledger.deletions.has(key + epoch + peer) ? undefined : `the deletion of ${key}`;
    }
    for (const [actor, seq] of vector) {
      const client = clientOf(actor);
      if (client !== undefined && !ledger.isStored(key, epoch, { actor, seq }))
        return `event ${seq} of ${client} in ${key}`;
    }
    return undefined;
  };
  const claim = claimOf(message);
  if (claim !== undefined) return unstored(claim);
  if (message.kind !== "sums" || !message.isReply || !states.some((state) => unstored(state) !== undefined))
    return undefined;
  return message.sums
    .flatMap(({ digest }) => states.summedIn(digest))
    .map(unstored)
    .find((found) => found !== undefined);
}

/** Compares `hasUnsent` of one client with what the members have stored, and with what its server has answered. */
export class SaveState {
  readonly #stage: Stage;
  readonly #ledger: Ledger;
  readonly #host: Host;
  /** The last answer about each group on this link, raised by later acknowledgements and events, and when it came. */
  readonly #answers = new Map<string, Claim & { readonly atMs: number }>();
  /** What the client held when this link began. Later events may be newer than an answer. */
  readonly #held = new Map<string, Claim>();
  /** The epochs of the tombstones that the application has made, by key. */
  readonly #deletions = new Map<string, number>();

  constructor(stage: Stage, ledger: Ledger, host: Host) {
    this.#stage = stage;
    this.#ledger = ledger;
    this.#host = host;
  }

  deleted(key: string, epoch: number): void {
    this.#deletions.set(key, epoch);
    this.#ledger.deletions.add(key + epoch + this.#host.name);
  }

  linkUp(): void {
    this.#held.clear();
    for (const { key, epoch, vector } of this.#host.core.groups.views())
      this.#held.set(key, { key, epoch, vector: vector.clone() });
  }

  linkDown(): void {
    this.#answers.clear();
  }

  received(message: Message): void {
    // An equal sum shows that the server has caught up.
    if (message.kind === "sums" && message.sums.length > 0) this.#answers.clear();
    const claim = claimOf(message) ?? pushedBy(message);
    if (claim === undefined) return;
    const { key } = claim;
    const level = this.#host.core.serverLink?.answerTo(key) ?? "unavailable";
    if (message.kind === "vector" && message.intent === "answer" && level !== "unavailable" && level !== "none")
      this.#answers.set(key, { ...claim, vector: claim.vector.clone(), atMs: this.#stage.now() });
    else if (this.#answers.get(key)?.epoch === claim.epoch) this.#answers.get(key)?.vector.merge(claim.vector);
    else this.#answers.delete(key);
  }

  check(): void {
    const { core, name } = this.#host;
    for (const key of KEYS) {
      const group = core.groups.get(key);
      if ((group?.epoch ?? 0) < (this.#deletions.get(key) ?? 0)) this.#deletions.delete(key);
      if (group === undefined || !core.selection.replicates(key)) this.#answers.delete(key);
      if (group === undefined || core.hasUnsent(group)) continue;
      const problem = this.#findUnsaved(group);
      if (problem !== undefined) this.#stage.violate("confirmation", `${name} reports ${key} as saved, but ${problem}`);
    }
  }

  #findUnsaved({ key, epoch, vector }: Claim): string | undefined {
    const storedEpoch = this.#ledger.highestStoredEpoch(key);
    if (storedEpoch < (this.#deletions.get(key) ?? 0)) return "no member has stored its deletion";
    const answer = this.#answers.get(key);
    const isKnown = answer !== undefined && answer.epoch <= epoch && this.#stage.now() - answer.atMs > HEARTBEAT_MS;
    const held = this.#held.get(key);
    for (const [actor, seq] of epoch % 2 === 1 ? vector : []) {
      const earlier = held?.epoch === epoch ? Math.min(seq, held.vector.get(actor)) : 0;
      if (isKnown && answer.vector.get(actor) < earlier)
        return `its server has answered that it lacks event ${earlier} of ${actor}`;
      if (clientOf(actor) !== this.#host.name) continue;
      // The client cannot know of a restore before its server answers.
      if (storedEpoch <= epoch && !this.#ledger.wasStored(key, epoch, { actor, seq }))
        return `no member has stored its event ${seq}`;
      if (isKnown && (answer.epoch < epoch || answer.vector.get(actor) < seq))
        return `its server has answered that it lacks event ${seq}`;
    }
    return undefined;
  }
}
