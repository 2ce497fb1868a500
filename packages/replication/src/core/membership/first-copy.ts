// When the first copy of a new member begins, and when it is complete.
import type { PeerId } from "../../transport.ts";
import type { CoreEnvironment } from "../peers/core-environment.ts";
import type { Peer } from "../peers/peer.ts";
import type { KnownMembers } from "./known-members.ts";
import { type Survey, isWhole } from "./survey.ts";

/** The founder of a cluster has never been linked either. A few more groups at a peer do not make it a joiner. */
const MORE = 1.1;
const FAR_MORE = 2;
/** Longer than any chain of members that copy from each other. */
const HOPS_MAX = 16;

export interface CopyEnvironment {
  readonly core: CoreEnvironment;
  readonly self: PeerId;
  /** See `Neighbours.linksOf`. */
  linksOf(peer: Peer): ReadonlySet<PeerId>;
}

export interface StoredCopy {
  /** The most groups that a peer has reported. */
  readonly groups: number;
  /** The peers that were linked during the copy, and the successors of those that have left. */
  readonly sources: readonly PeerId[];
}

/**
 * A member's *first copy* is what it fetches when it joins. Until that is complete, the member would report existing groups as
 * absent. A lost link or a restart does not change that.
 */
export class FirstCopy {
  readonly #environment: CopyEnvironment;
  readonly #core: CoreEnvironment;
  readonly #survey: Survey;
  readonly #known: KnownMembers;
  readonly #named: () => readonly string[];
  readonly #sources = new Set<PeerId>();
  #groups = 0;
  /** Since this member became level with its peers: whether what it has fetched is stored, and so counted. */
  #level: { isStored: boolean } | undefined;

  /** @param named the peers of its settings, if it dials them to join */
  constructor(environment: CopyEnvironment, survey: Survey, known: KnownMembers, named: () => readonly string[]) {
    this.#environment = environment;
    this.#core = environment.core;
    this.#survey = survey;
    this.#known = known;
    this.#named = named;
  }

  resume({ groups, sources }: StoredCopy): void {
    this.#groups = groups;
    for (const id of sources) this.#sources.add(id);
  }

  record(): StoredCopy {
    return { groups: this.#groups, sources: [...this.#sources] };
  }

  lacking(): number {
    return this.#groups - this.#survey.ownGroups();
  }

  /** Whether a new member joins this peer, and not the reverse. */
  beginsAt(peer: Peer): boolean {
    const [own, theirs] = [this.#survey.ownGroups(), groupsOf(peer)];
    if (theirs > MORE * own) return true;
    // A program may have written to each of its few groups before it dialled.
    return theirs > 0 && theirs >= own && peer.link.isDialled === true && this.#known.ids.size === 1;
  }

  /** Whether a member that has already joined a cluster has found the real one in this peer. */
  beginsAgainAt(peer: Peer): boolean {
    return groupsOf(peer) > FAR_MORE * this.#survey.ownGroups();
  }

  /** Follows the linked peers, and returns whether the copy is complete. */
  advance(): boolean {
    const survey = this.#survey;
    for (const peer of this.#core.peers.members.values()) {
      const groups = groupsOf(peer);
      if (groups > 0) this.#sources.add(peer.id);
      this.#groups = Math.max(this.#groups, groups);
      // Having as many groups as a source that has left proves nothing, because own writes create groups, too.
      if (groups > 0 && this.#known.hasLeft(peer.id))
        for (const id of peer.status?.successors ?? []) if (id !== this.#environment.self) this.#sources.add(id);
    }
    this.#followLevel();
    if (this.#core.storage.failure !== undefined) return false;
    // The heir of a member cannot wait for its other peers, because its source is about to go.
    const isHeir = survey
      .sources()
      .some((peer) => this.#known.hasLeft(peer.id) && !survey.awaits(peer) && isWhole(peer));
    return ((isHeir || (survey.isLevel && survey.hasWholeSource)) && this.lacking() <= 0) || this.hops() === HOPS_MAX;
  }

  #followLevel(): void {
    if (!this.#survey.isLevel) this.#level = undefined;
    else if (this.#level === undefined) {
      const level = { isStored: false };
      this.#level = level;
      this.#core.storage.whenSettled(() => (level.isStored = true));
    }
  }

  /**
   * Over how many links more groups may yet come: 1 if this member waits for a source or for its storage, and otherwise one more
   * than its nearest peer that is copying. Members that wait only for each other count up to `HOPS_MAX`, which means that nobody has
   * more. That count can take less time than one commit.
   */
  hops(): number {
    const linked = this.#survey.sources();
    if (!this.#survey.isLevel || this.#level?.isStored !== true || this.absentSources().length > 0) return 1;
    const joining = linked.flatMap(({ status }) => (status === undefined || status.phase === "member" ? [] : status));
    return Math.min(HOPS_MAX, ...joining.map(({ hops }) => hops + 1));
  }

  /**
   * The sources that cannot store, or are linked neither to this member nor to a peer that copies and so passes their groups on. Without
   * a peer that has joined, each named one may be the only one with the cluster's data, so it counts as a source.
   */
  absentSources(): PeerId[] {
    const linked = this.#survey.sources();
    const isPresent = (id: PeerId): boolean =>
      this.#core.peers.members.has(id)
        ? linked.some((peer) => peer.id === id)
        : linked.some((peer) => peer.status?.phase === "copying" && this.#environment.linksOf(peer).has(id));
    // One that has left may have been waiting itself, so only an operator excuses it.
    const mayHaveData = (id: string): boolean =>
      !(this.#known.isRetired(id) && this.#known.forgotten.has(id)) &&
      this.#core.peers.members.get(id)?.isPartial !== true;
    const named = this.#survey.hasWholeSource ? [] : this.#named().filter(mayHaveData);
    const sources = [...this.#sources].filter((id) => !this.#isExcused(id));
    return [...new Set([...sources, ...named])].filter((id) => !isPresent(id));
  }

  /** Only an operator declares data lost. A source that has left, or is ephemeral, has given its groups to other members. */
  #isExcused(id: PeerId): boolean {
    const known = this.#known;
    if (known.isRetired(id) && known.forgotten.has(id)) return true;
    return (known.isRetired(id) && this.lacking() <= 0) || (!known.isLasting(id) && this.#survey.hasWholeSource);
  }
}

/** How many groups a peer has, or will have after its own first copy. One that selects groups is no source. */
function groupsOf({ isPartial, progress, status }: Peer): number {
  return isPartial ? 0 : Math.max(progress.reportedGroups, status?.expected ?? 0);
}
