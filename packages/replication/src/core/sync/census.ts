/**
 * Asks the members what a collection must know. First they send their vectors. Then they name the members that they know, and
 * their lineages.
 */
import { type Actor, actorNode } from "@coppice/crdt";
import type { PeerId } from "../../transport.ts";
import type { Group } from "../directory/group.ts";
import { isRecounting, processOf } from "../group/actor-layout.ts";
import { nodeDigits } from "../node-name.ts";
import type { CoreEnvironment } from "../peers/core-environment.ts";
import type { Peer } from "../peers/peer.ts";
import { encodeAnyMessage } from "../wire/member-codec.ts";
import type { Known } from "../wire/messages.ts";
import type { KnownMembers } from "./known-members.ts";
import { type Lineage, type Processes, metOf } from "./lineage.ts";
import type { Stability, StabilityReport } from "./stability.ts";

export interface CensusReport extends StabilityReport {
  /** Members that only other members know. */
  readonly strangers: readonly PeerId[];
  /** Processes that a member has met and that are in no lineage. They ran on a copy of a member's directory, which may return. */
  readonly copies: readonly string[];
  /** Whether no storage that was not asked can hold an event of an actor that continues one of its dead rows. */
  readonly isAccounted: (actor: Actor, isOwnRemoval: boolean) => boolean;
}

export interface CensusEnvironment {
  readonly core: CoreEnvironment;
  readonly self: PeerId;
  readonly stability: Stability;
  readonly known: KnownMembers;
  readonly lineage: Lineage;
}

interface Round {
  readonly done: (report: CensusReport) => void;
  /** The links of the round's start: a later one may lead to another copy than the one that sent its vector. */
  readonly peers: readonly Peer[];
  readonly unanswered: Set<Peer>;
  readonly lineages: Map<PeerId, Processes>;
  readonly named: Set<PeerId>;
  vectors: StabilityReport | undefined;
}

export class Census {
  readonly #environment: CensusEnvironment;
  readonly #rounds = new Set<Round>();

  constructor(environment: CensusEnvironment) {
    this.#environment = environment;
  }

  /** Returns how to stop, which calls back with what is known then. */
  ask(group: Group, members: readonly PeerId[], done: Round["done"]): () => void {
    const { core, stability } = this.#environment;
    const peers = members.flatMap((id) => core.peers.members.get(id) ?? []);
    const round: Round = {
      done,
      peers,
      unanswered: new Set(),
      lineages: new Map(),
      named: new Set(),
      vectors: undefined,
    };
    this.#rounds.add(round);
    const stop = stability.ask(group, members, (vectors) => this.#askLineages(round, vectors));
    return () => {
      stop();
      this.#end(round);
    };
  }

  #askLineages(round: Round, vectors: StabilityReport): void {
    round.vectors = vectors;
    // A release has no lineage, and vouches for nothing.
    for (const peer of vectors.stable === undefined ? [] : round.peers.filter(isVouching)) {
      round.unanswered.add(peer);
      question(peer);
    }
    if (round.unanswered.size === 0) this.#end(round);
  }

  greet(peer: Peer): void {
    if (isVouching(peer) && this.#environment.lineage.meet(peer.link)) question(peer);
  }

  onKnown(peer: Peer, { isReply, members, processes = [] }: Known): void {
    const { known, lineage } = this.#environment;
    if (!isReply) {
      const { vouched, doubtful, met } = lineage.processes;
      const reply: Known = {
        kind: "known",
        isReply: true,
        members: [...known.ids],
        processes: [vouched, doubtful, met],
      };
      if (known.isComplete && isVouching(peer)) peer.post(encodeAnyMessage(reply));
      return;
    }
    const [vouched = [], doubtful = [], met = []] = processes;
    lineage.hear(peer.link, { vouched, doubtful, met });
    for (const round of [...this.#rounds].filter(({ unanswered }) => unanswered.delete(peer))) {
      round.lineages.set(peer.id, { vouched, doubtful, met });
      for (const id of members) round.named.add(id);
      if (round.unanswered.size === 0) this.#end(round);
    }
  }

  #end(round: Round): void {
    if (!this.#rounds.delete(round)) return;
    const { self, known, lineage } = this.#environment;
    const missing = [...(round.vectors?.missing ?? []), ...[...round.unanswered].map(({ id }) => id)];
    round.done({
      stable: missing.length === 0 ? round.vectors?.stable : undefined,
      missing,
      strangers: [...round.named].filter((id) => id !== self && !known.ids.has(id)),
      ...account(round.lineages.set(self, lineage.processes)),
    });
  }
}

/**
 * A member's actor is accounted for if its storage vouches for it. A client may continue its row on a copy that no member knows
 * of, and the join of that copy with another member would count the row again. So in a cluster, the client must have made the
 * removal itself.
 */
function account(lineages: ReadonlyMap<PeerId, Processes>): Pick<CensusReport, "copies" | "isAccounted"> {
  const all = [...lineages.values()];
  const vouched = new Map([...lineages].map(([id, lineage]) => [nodeDigits(id), new Set(lineage.vouched)]));
  const listed = new Set(all.flatMap((lineage) => [...lineage.vouched, ...lineage.doubtful]));
  const met = [...new Set(all.flatMap((lineage) => lineage.met))];
  const copies = [...vouched.keys()].flatMap((node) => metOf(met, node)).filter((process) => !listed.has(process));
  const isAccounted = (actor: Actor, isOwnRemoval: boolean): boolean =>
    isRecounting(actor)
      ? copies.length === 0 && (isOwnRemoval || lineages.size === 1)
      : vouched.get(actorNode(actor))?.has(processOf(actor)) === true;
  return { copies, isAccounted };
}

function isVouching(peer: Peer): boolean {
  return peer.features.has("vouching");
}

function question(peer: Peer): void {
  peer.post(encodeAnyMessage({ kind: "known", isReply: false, members: [] }));
}
