// Knows which writes of a new member no other member has ever had.
import type { Group } from "../../directory/group.ts";
import type { Membership } from "../../membership/membership.ts";
import type { CoreEnvironment } from "../../peers/core-environment.ts";

/**
 * Until a member has joined, it assumes epoch 1 for each group that it writes to,
 * although the cluster may have restored or re-created that group long ago. That deletion or restore did not
 * cover writes that never left this member, so those move into the current epoch; see `first-writes.ts`.
 *
 * For example, a counter was restored with the value 42. A new member adds 1, and then links. The counter becomes 43.
 */
export class Newcomer {
  readonly #core: CoreEnvironment;
  readonly #membership: Membership;
  /** The keys of the groups whose content was sent to a member. They are not stored, so the rule ends with the run. */
  readonly #shared = new Set<string>();
  /** When this run began, in Unix milliseconds. */
  readonly startedAt: number;

  constructor(core: CoreEnvironment, membership: Membership) {
    this.#core = core;
    this.#membership = membership;
    this.startedAt = core.wallNow();
  }

  /** A member that selects groups never learns the epochs of all. */
  get assumesEpochs(): boolean {
    const { wasNeverLinked, hasCaughtUp } = this.#membership;
    return wasNeverLinked && (!hasCaughtUp || this.#core.selection.isPartial);
  }

  /** Whether a loaded group holds only own writes in an assumed epoch, which no other member can have. */
  isUnshared({ key, engine }: Group): boolean {
    if (!this.assumesEpochs || this.#shared.has(key) || engine?.epoch !== 1) return false;
    // An editor may have sent its copy of the document from before a restore.
    if (engine.isDocument) return false;
    return [...engine.vector].every(([actor]) => engine.incarnation.isOwn(actor));
  }

  /** Content of a group is sent to a member. */
  shared(group: Group): void {
    if (this.isUnshared(group)) this.#shared.add(group.key);
  }

  /**
   * Call it before events are sent to a member unasked. If it returns false, send the version vector instead: the peer then
   * requests the events, or names its later epoch. After a push, this member could not tell whether the peer has taken them.
   */
  tryPush(group: Group): boolean {
    if (!this.isUnshared(group)) return true;
    this.#membership.advance();
    if (group.isCompared) this.shared(group);
    return !this.isUnshared(group);
  }
}
