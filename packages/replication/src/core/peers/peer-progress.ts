// How far the comparison with one peer has come since the link came up.
import type { Digest } from "@coppice/storage";

/** Sections remembered of one peer. */
export const SECTIONS_MAX = 4096;

export interface SectionProgress {
  /** How many groups the larger side has, and how many more the peer has, as far as it has told. */
  groups: number;
  lead: number;
  /** How many groups the peer has, by its sum or by the pages of its list so far. */
  reported?: number;
  /** Whether this node has found out which groups differ. */
  isCompared: boolean;
  /** Whether the peer has ever sent its list. */
  isListed?: true;
  /** The last sum that was equal on both sides. */
  equalSum?: Digest;
}

/** Read by `listing.ts` and the folder `membership`; the protocol does not depend on it. */
export class PeerProgress {
  readonly #sections = new Map<string, SectionProgress>();
  /** Whether sums have come from the peer: from then on it is known which sections there are to compare. */
  hasSums = false;
  /** Since when a section waits to be compared, or its list was last asked for. */
  declare waitsSince: number | undefined;
  /** Whether a listed group was not requested, because a program is asking for it. That question may stay unanswered. */
  declare hasLeftToProbe: boolean | undefined;
  /** The keys of the groups that have reached the peer's vector since the last wait for a pin began. */
  declare reached: Set<string> | undefined;
  /** The keys of the fences behind requested lists that the peer has not answered. */
  readonly fences: Set<string> = new Set();
  lastFence = 0;

  /** The sums of a section differ. `theirs` is undefined where the peer did not say how many groups it has. */
  differs(name: string, ours: number, theirs: number | undefined): void {
    const section = this.of(name);
    section.groups = Math.max(ours, theirs ?? 0);
    section.lead = section.groups - ours;
    if (theirs !== undefined) section.reported = theirs;
  }

  /** The peer has said how many groups it has in a section. Only a later comparison shows which of them are missing here. */
  announced(name: string, ours: number, theirs: number): void {
    this.differs(name, ours, theirs);
    this.of(name).isCompared = theirs === 0;
  }

  /** The peer has groups in a section, which it may have announced as empty. */
  filled(name: string): void {
    const section = this.#sections.get(name);
    if (section?.reported === 0) section.isCompared = false;
  }

  equalSums(): Map<string, Digest> {
    return new Map(
      [...this.#sections].flatMap(([name, { equalSum }]) => (equalSum ? [[name, equalSum] as const] : [])),
    );
  }

  /** A page of the peer's list of a section has arrived. */
  paged(name: string, isFirst: boolean, groups: number): void {
    const section = this.of(name);
    section.reported = groups + (isFirst ? 0 : (section.reported ?? 0));
  }

  /** How many groups the peer has at least. */
  get reportedGroups(): number {
    return [...this.#sections.values()].reduce((sum, { reported = 0 }) => sum + reported, 0);
  }

  /** All that differs in a section is known, and is being requested. */
  compared(name: string): void {
    const section = this.of(name);
    section.isCompared = true;
    section.lead = 0;
  }

  /** The peer's list of a section has arrived. */
  listed(name: string): void {
    this.of(name).isListed = true;
    this.compared(name);
  }

  /** A request has timed out, or a listed group was skipped: only another comparison finds what is missing. */
  lost(): void {
    for (const section of this.#sections.values()) section.isCompared = false;
  }

  /** The sections still to be compared, with their names. */
  get open(): readonly (readonly [string, SectionProgress])[] {
    return [...this.#sections].filter(([, { isCompared }]) => !isCompared);
  }

  of(name: string): SectionProgress {
    const section = this.#sections.get(name) ?? { groups: 0, lead: 0, isCompared: false };
    if (this.#sections.size < SECTIONS_MAX) this.#sections.set(name, section);
    return section;
  }
}
