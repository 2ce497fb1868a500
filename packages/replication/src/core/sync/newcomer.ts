// Knows which writes of a new member no other member has ever had.
import type { Group } from "../directory/group.ts";
import type { CoreEnvironment } from "../peers/core-environment.ts";
import { backlogOf } from "./backlog.ts";

/**
 * A member is *new* until it has caught up with its peers for the first time. It assumes epoch 1 for each group that it writes
 * to, although the cluster may have restored or re-created that group long ago. That deletion or restore did not
 * cover writes that never left this member, so those move into the current epoch; see `first-writes.ts`.
 *
 * For example, a counter was restored with the value 42. A new member adds 1, and then links. The counter becomes 43.
 */
export class Newcomer {
  readonly #core: CoreEnvironment;
  /** The keys of the groups whose content was sent to a member. Undefined unless this member is new. */
  #shared: Set<string> | undefined;
  /** When this run began, in Unix milliseconds. */
  startedAt = 0;

  constructor(core: CoreEnvironment) {
    this.#core = core;
  }

  /** The storage of this member has never been linked with another member. */
  begin(): void {
    this.#shared = new Set();
    this.startedAt = this.#core.wallNow();
  }

  tick(): void {
    // A member that selects groups never learns the epochs of all.
    if (this.#shared === undefined || this.#core.selection.isPartial) return;
    const { peers, isCompared, groups } = backlogOf(this.#core.peers.members.values());
    if (peers > 0 && isCompared && groups === 0) this.#shared = undefined;
  }

  /** Whether a loaded group holds only own writes in an assumed epoch, which no other member can have. */
  isUnshared({ key, engine }: Group): boolean {
    if (this.#shared?.has(key) !== false || engine?.epoch !== 1) return false;
    // An editor may have sent its copy of the document from before a restore.
    if (engine.isDocument) return false;
    return [...engine.vector].every(([actor]) => engine.incarnation.isOwn(actor));
  }

  /** Content of a group is sent to a member. */
  shared(group: Group): void {
    if (this.isUnshared(group)) this.#shared?.add(group.key);
  }

  /**
   * Call it before events are sent to a member unasked. If it returns false, send the version vector instead: the peer then
   * requests the events, or names its later epoch. After a push, this member could not tell whether the peer has taken them.
   */
  tryPush(group: Group): boolean {
    if (!this.isUnshared(group)) return true;
    this.tick();
    if (group.isCompared) this.shared(group);
    return !this.isUnshared(group);
  }
}
