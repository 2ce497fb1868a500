// Knows whether a new member is still fetching the groups of its cluster.
import type { Core } from "../core/core.ts";
import { backlogOf } from "../core/sync/backlog.ts";
import type { KnownMembers } from "../core/sync/known-members.ts";

/** The founder of a cluster has never been linked either. A member copies only from a peer with clearly more groups. */
const MORE = 1.1;

interface StoredCopy {
  /** Whether the member began with an empty storage, and had never been linked before this run. */
  readonly isNewMember: boolean;
  /** The number that an earlier run has saved last. */
  readonly expected: number;
}

/**
 * A member's *first copy* is what it fetches after its very first link. Until that is complete, the member would report existing
 * groups as absent. A lost link or a restart does not change that.
 */
export class FirstCopy {
  readonly #core: Core;
  readonly #known: KnownMembers;
  readonly #save: (expected: number) => void;
  readonly isNewMember: boolean;
  /** How many groups a new member had at its first link. */
  #own: number | undefined;
  /** How many groups a peer has reported; 0 unless a copy is under way. */
  #expected: number;

  constructor(
    core: Core,
    known: KnownMembers,
    { isNewMember, expected }: StoredCopy,
    save: (expected: number) => void,
  ) {
    this.#core = core;
    this.#known = known;
    this.#expected = expected;
    this.#save = save;
    this.isNewMember = isNewMember;
  }

  /** A peer has linked, and has sent nothing yet. */
  linked(): void {
    const { groups, active } = this.#core;
    if (this.isNewMember) this.#own ??= groups.size - [...active].filter(({ isBlank }) => isBlank).length;
  }

  /** Whether a copy that {@link look} has noticed is still under way. */
  isIncomplete(): boolean {
    return this.#expected > 0 && this.look() !== undefined;
  }

  /**
   * Undefined unless the copy is known to be incomplete. Otherwise returns how many groups are missing at least. Call it from the
   * start until the member has caught up, and not afterwards: it would take ordinary lag for a first copy.
   */
  look(): number | undefined {
    const { peers, groups } = this.#core;
    const reported = Math.max(0, ...Array.from(peers.values(), ({ progress }) => progress.reportedGroups));
    const isCopying = this.#expected > 0 || reported > MORE * (this.#own ?? Infinity);
    if (!isCopying) return undefined;
    const expected = Math.max(this.#expected, reported);
    const backlog = backlogOf(peers.values());
    // The peers that are left may be new, too. With all members linked, nobody has more.
    const hasSource =
      (backlog.peers > 0 && groups.size >= expected) || [...this.#known.ids].every((id) => peers.has(id));
    const isComplete = backlog.isCompared && backlog.groups === 0 && hasSource;
    this.#expect(isComplete ? 0 : expected);
    return isComplete ? undefined : Math.max(backlog.groups, expected - groups.size);
  }

  #expect(groups: number): void {
    if (groups === 0) this.#own = Infinity;
    if (groups !== this.#expected) this.#save(groups);
    this.#expected = groups;
  }
}
