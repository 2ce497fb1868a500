// Records of each link whether this member has fetched what the peer had.
import type { Section } from "../directory/section.ts";
import type { CoreEnvironment } from "../peers/core-environment.ts";
import type { Peer } from "../peers/peer.ts";
import type { Status } from "../wire/messages.ts";
import { type Backlog, backlogOf, completeComparison, hasNothingToFetch } from "./backlog.ts";

export interface SurveyEnvironment {
  readonly core: CoreEnvironment;
  /** See `Sections.of`. */
  sectionsOf(peer: Peer, named: Iterable<string>): readonly Section[];
  /** Begins a comparison. */
  compare(peer: Peer): void;
}

/**
 * A peer is *fetched* once this member has what the peer had at the start of their link. Later writes do not undo that, so a
 * busy cluster gets there too. It starts over when the peer has gained data in bulk: by its first copy, or from its storage.
 */
export class Survey {
  readonly #environment: SurveyEnvironment;
  readonly #core: CoreEnvironment;
  readonly #fetched = new WeakSet<Peer>();

  constructor(environment: SurveyEnvironment) {
    this.#environment = environment;
    this.#core = environment.core;
  }

  /** The linked peers to catch up with. One that cannot store withholds its latest groups, so it counts as one that is down. */
  sources(): Peer[] {
    return [...this.#core.peers.members.values()].filter(isSource);
  }

  /** Whether this member has yet to catch up with a peer. */
  awaits(peer: Peer): boolean {
    return isSource(peer) && !this.#fetched.has(peer);
  }

  /** Whether all sources are fetched. There may be none. */
  get isLevel(): boolean {
    return !this.sources().some((peer) => this.awaits(peer));
  }

  get hasWholeSource(): boolean {
    return this.sources().some(isWhole);
  }

  backlog(): Backlog {
    return backlogOf(this.sources());
  }

  /** How many groups here have content or a tombstone. */
  ownGroups(): number {
    let groups = 0;
    for (const index of this.#core.groups.sums?.indexes.values() ?? []) groups += index.sum().groups;
    return groups;
  }

  onStatus(peer: Peer, status: Status): void {
    const { progress, status: former } = peer;
    peer.status = status;
    // A founder that knows only this member has fetched nothing that is missing here.
    const hadSources = former?.phase === "copying" || (former?.phase === "new" && status.members > 2);
    const hasGained = former?.storage !== status.storage || (status.phase === "member" && hadSources);
    // The first status was sent before this side had the link, so a domain that it shows as empty may have groups by then.
    if (!hasGained && !progress.hasSums)
      for (const [name, groups] of status.domains) if (groups > 0) progress.filled(name);
    if (!hasGained || peer.isPartial) return;
    this.#fetched.delete(peer);
    // A comparison alone would not do: its first message omits the domains whose journals are still being read.
    const theirs = new Map(status.domains);
    for (const { name, index } of this.#core.selection.isPartial
      ? []
      : this.#environment.sectionsOf(peer, theirs.keys()))
      progress.announced(name, index?.sum().groups ?? 0, theirs.get(name) ?? 0);
    if (former === undefined || status.storage !== "sound") return;
    if (this.#core.selection.isPartial) progress.lost();
    this.#environment.compare(peer);
  }

  update(): void {
    for (const peer of this.#core.peers.members.values())
      if (this.awaits(peer) && this.#hasAllOf(peer)) this.#fetched.add(peer);
  }

  #hasAllOf(peer: Peer): boolean {
    const { selection, watch } = this.#core;
    if (peer.hello === undefined || peer.status?.storage === "reading" || peer.unanswered.size > 0) return false;
    if (selection.isPartial && selection.selections.size === 0) return true;
    if (!hasNothingToFetch([peer])) return false;
    if (peer.progress.hasLeftToProbe === true) {
      peer.progress.hasLeftToProbe = false;
      peer.progress.lost();
      this.#environment.compare(peer);
      return false;
    }
    // A request can end before its content is here: by the answer to another question, or while the group is being loaded.
    return watch.differences?.expectsFrom(peer.id) !== true;
  }

  /** Call it regularly while somebody waits. It may cost a list of all groups, so a member that has joined does not by itself. */
  hasten(): void {
    for (const peer of this.sources())
      if (peer.status?.storage !== "reading") completeComparison(peer, this.#core.now());
  }
}

/** Whether a peer has joined its cluster. It counts as joined until its status arrives. */
export function isWhole({ status }: Peer): boolean {
  return (status?.phase ?? "member") === "member";
}

function isSource({ isPartial, canStore }: Peer): boolean {
  return !isPartial && canStore;
}
