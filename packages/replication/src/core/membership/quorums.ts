// Whose answers a call for `majority` or `all` of the voters needs, and why it has not got them.
import { Watchers } from "../../basics/watchers.ts";
import { ReplicationError } from "../../error.ts";
import type { PeerId } from "../../transport.ts";
import type { Peer } from "../peers/peer.ts";
import type { Quorum } from "../peers/quorum.ts";
import { VOTERS_MAX, candidates, firstVoters } from "./founding.ts";
import type { KnownMembers } from "./known-members.ts";
import type { Votes } from "./votes.ts";

const ROSTER = "give every node the option rosters, or every daemon the domain's setting roster";
const REMOVE = 'remove a lost member with "coppice members remove", or forgetMember';
const FORCE = '"coppice members remove PEERID --force", or forgetMember with { force: true }';

export class Quorums {
  readonly #votes: Votes;
  readonly #self: PeerId;
  readonly #linked: ReadonlyMap<PeerId, Peer>;
  readonly #known: KnownMembers;
  readonly #calls = new Watchers<() => void>();
  /** The members that ran release 0.6.0 at their last link. */
  readonly #outdated = new Set<PeerId>();

  constructor(votes: Votes, self: PeerId, linked: ReadonlyMap<PeerId, Peer>, known: KnownMembers) {
    [this.#votes, this.#self, this.#linked, this.#known] = [votes, self, linked, known];
  }

  /** Remembers the release of a peer beyond its link. */
  note({ id, knowsVoters, hello }: Peer): void {
    if (knowsVoters === true) this.#outdated.delete(id);
    else if (knowsVoters === false && hello !== undefined && hello.domains === undefined) this.#outdated.add(id);
  }

  /** For a call that begins now. Throws `NO_MEMBERSHIP`. */
  of(replicas: "majority" | "all"): Quorum {
    const votes = this.#votes;
    if (votes.list.voters.length === 0) {
      votes.found();
      votes.advance();
    }
    const obstacle = this.#obstacle();
    if (obstacle === undefined) return this.#quorum(replicas);
    throw new ReplicationError("NO_MEMBERSHIP", `"${replicas}" cannot be counted: ${obstacle}`);
  }

  /** Call it after anything may have changed who counts. */
  review(): void {
    if (this.#calls.size === 0) return;
    this.#votes.found();
    this.#calls.forEach((review) => review());
  }

  #obstacle(): string | undefined {
    const votes = this.#votes;
    const hasVoters = votes.list.voters.length > 0;
    const counts = (id: PeerId): boolean =>
      this.#known.isLasting(id) && (this.#linked.has(id) || (!hasVoters && this.#known.ids.has(id)));
    for (const peer of this.#linked.values()) this.note(peer);
    const outdated = [...this.#outdated].filter(counts).join(", ");
    if (outdated !== "") return `release 0.6.0 runs on ${outdated}; upgrade all members, or ${ROSTER}`;
    if (hasVoters) return undefined;
    const { founding } = votes;
    const members = candidates(founding).length + Number(votes.mayVote);
    if (members > VOTERS_MAX) return `the cluster has no voters yet, and over ${VOTERS_MAX} members; ${ROSTER}`;
    const isHopeless = members === 0 && !founding.expectsCluster;
    return isHopeless
      ? `no known member is lasting, replicates everything and listens; connect one, or ${ROSTER}`
      : undefined;
  }

  /** The own copy counts if this member is level now: it has the write before any later list, and all that a reader needs of it. */
  #quorum(replicas: "majority" | "all"): Quorum {
    const { isLevel, list } = this.#votes;
    const { voters, stamp } = list;
    const needed = replicas === "all" ? Math.max(1, voters.length) : Math.floor(voters.length / 2) + 1;
    const among = new Set(voters.filter((id) => id !== this.#self));
    const counting = this.#counting();
    const follow = (recount: (next: Quorum) => void): (() => void) =>
      this.#calls.add(() => this.#counting() !== counting && recount(this.#quorum(replicas)));
    const explain = (answered: readonly PeerId[]): string => this.#explain(answered);
    return { replicas: needed - Number(isLevel), among, voters: { stamp, follow, explain } };
  }

  /** Changes when a voter begins to count. It also changes when one is cut off, because that one may return without what it has confirmed. */
  #counting(): string {
    const { list, isLevel } = this.#votes;
    return `${list.stamp} ${isLevel} ${list.voters.filter((id) => this.#stateOf(id) === undefined).join()}`;
  }

  /** Why a voter does not count. */
  #stateOf(id: PeerId): string | undefined {
    const { list, isLevel, toldBy } = this.#votes;
    if (id === this.#self) return isLevel ? undefined : "this node, catching up";
    if (!this.#linked.has(id)) return "not connected";
    if (toldBy(id)?.stamp !== list.stamp) return "has another list of voters";
    return toldBy(id)?.isLevel === true ? undefined : "catching up";
  }

  #explain(answered: readonly PeerId[]): string {
    const votes = this.#votes;
    const { voters } = votes.list;
    const lacking = votes.lacking().join(", ");
    if (lacking !== "")
      return `too few of the former voters remain; add ${lacking} again, or give up the writes that only they have with ${FORCE}`;
    if (voters.length === 0) {
      const first = firstVoters(votes.founding);
      const awaited = "awaited" in first ? first.awaited.join(", ") : "";
      return `the cluster has no voters yet, and awaits ${awaited || "the peers that this node dials"}; connect all members, or ${REMOVE}`;
    }
    const states = voters
      .filter((id) => !answered.includes(id))
      .map((id) => [id, this.#stateOf(id) ?? (id === this.#self ? undefined : "no answer")] as const)
      .filter(([, state]) => state !== undefined);
    if (states.length === 0) return "all voters have answered, but a transfer or this node's storage has not finished";
    const isCatchingUp = states.some(([, state]) => state?.endsWith("catching up"));
    const absent = voters.filter((id) => id !== this.#self && !this.#linked.has(id));
    let remedy = isCatchingUp ? `; to catch up, a voter needs a link to all others, so connect them, or ${REMOVE}` : "";
    // The guard would refuse a removal without force.
    if (2 * absent.length >= voters.length)
      remedy = `; start or connect the missing voters, or, only if they are lost for good, remove them with ${FORCE}`;
    return `it awaits ${states.map(([id, state]) => `${id} (${state})`).join(", ")}${remedy}`;
  }
}
