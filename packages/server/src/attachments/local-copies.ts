// Decides which files stay on a device that holds only the groups that it selects.
import "@coppice/storage/dispose-symbols";
import { type Node, ReplicationError, type SaveState, saveState } from "@coppice/replication";
import { checkAborted } from "@coppice/storage/basics";
import { hasCode, ignoring } from "./error.ts";
import { type FileGroups, until } from "./file-groups.ts";
import { forEach } from "./in-order.ts";
import { PART_BYTES, countParts } from "./manifest.ts";
import type { TransferOptions } from "./transfer.ts";

/** The codes with which `forget` leaves a group alone: it is pinned or open, has unsent writes, or is gone. */
const STAYS = ["INVALID_OPTIONS", "NOT_REPLICATED", "UNKNOWN_GROUP"];
const WIDTH = 8;

/** The server cannot roll back an encrypted write, so it lets one wait for which it has no room. */
function isSent(id: string, { hasUnsent, obstacle }: SaveState): boolean {
  if (obstacle === undefined) return !hasUnsent;
  const remedy = "The upload continues once the cause is removed, unless you delete the file";
  throw new ReplicationError("NOT_REPLICATED", `the attachment ${id} waits on this device: ${obstacle}. ${remedy}`);
}

export class LocalCopies {
  readonly #groups: FileGroups;
  /** How many calls are reading or writing each file. */
  readonly #uses = new Map<string, number>();

  constructor(groups: FileGroups) {
    this.#groups = groups;
  }

  /** A file is not released until the result is disposed. */
  use(id: string): Disposable {
    const count = (step: number): void => {
      const uses = (this.#uses.get(id) ?? 0) + step;
      if (uses > 0) this.#uses.set(id, uses);
      else this.#uses.delete(id);
    };
    count(1);
    return { [Symbol.dispose]: () => count(-1) };
  }

  /** Resolves once another node has confirmed all that this one has written of a file. Rejects with `WRITE_REFUSED`. */
  async whenConfirmed(id: string, size: number, { signal, onProgress }: TransferOptions): Promise<void> {
    const groups = this.#groups;
    const checkAccepted = async (): Promise<void> => {
      if (groups.saveState(groups.fileId(id)).setAside > 0) throw await this.#refusal(id);
    };
    await checkAccepted();
    // An open manifest hears of the file's deletion, and ends the wait if the node closes.
    using manifest = await groups.open(id, "manifest", signal);
    const count = countParts(size);
    for (let index = 0; index <= count; index++) {
      const { getSnapshot, subscribe } = saveState(groups.node, groups.partId(id, index < count ? index : "manifest"));
      if (getSnapshot().hasUnsent) {
        // A refused write to an encrypted group is set aside only while the group is open with its keys.
        using _ = index < count ? await groups.open(id, index, signal) : undefined;
        await until(manifest, signal, () => isSent(id, getSnapshot()), subscribe);
      }
      checkAborted(signal);
      await checkAccepted();
      if (index < count) onProgress?.({ doneBytes: Math.min((index + 1) * PART_BYTES, size), totalBytes: size });
    }
  }

  async #refusal(id: string): Promise<ReplicationError> {
    const [state] = await this.#groups.setAside(this.#groups.fileId(id));
    const reason = state?.writes?.[0]?.reason ?? "it was deleted meanwhile";
    const remedy = "This device can still read it. Delete it, and attach it again once the cause is removed";
    return new ReplicationError("WRITE_REFUSED", `the attachment ${id} was not accepted: ${reason}. ${remedy}`);
  }

  /** Removes this device's copy of a file, unless it is kept, in use, or may be the only one. Rejects with `STORAGE_FAILED`. */
  async release(id: string): Promise<void> {
    const groups = this.#groups;
    if (!groups.isPartial || this.#uses.has(id) || !this.#isSafe(id)) return;
    // The manifest is small, so it shows at little cost whether the file is pinned.
    const manifest = groups.partId(id, "manifest");
    const isFree = await groups.node.forget(manifest).then(() => true, ignoring("STORAGE_FAILED", ...STAYS));
    if (isFree === true || groups.node.group(manifest) === undefined) await this.#forget(id);
  }

  /** Removes the copy of a file that may be kept. Rejects with `NOT_REPLICATED` if it may be the only one. */
  async evict(id: string, signal: AbortSignal | undefined): Promise<void> {
    const groups = this.#groups;
    if (!groups.isPartial) {
      const message = "this node holds all attachments; evict needs the option replicate";
      throw new ReplicationError("INVALID_OPTIONS", message);
    }
    const onlyCopy = (): ReplicationError =>
      new ReplicationError(
        "NOT_REPLICATED",
        `no other node is known to have the attachment ${id}; connect, and try again`,
      );
    if (!this.#isSafe(id)) throw onlyCopy();
    // A client relies on its server. The device that has confirmed a member's file may be lost by now.
    const member = groups.node.login === undefined && "holders" in groups.node ? (groups.node as Node) : undefined;
    await forEach(member ? groups.held(id) : [], WIDTH, async (group) => {
      if ((await member?.holders(group.id, signal && { signal }))?.length === 1) throw onlyCopy();
    });
    await groups.node.unpin(groups.fileId(id));
    await this.#forget(id);
  }

  #isSafe(id: string): boolean {
    const { hasUnsent, setAside } = this.#groups.saveState(this.#groups.fileId(id));
    return !hasUnsent && setAside === 0;
  }

  /** It goes on after a failed commit, because the remaining parts may be what the storage has no room for. */
  async #forget(id: string): Promise<void> {
    const groups = this.#groups;
    let failure: Error | undefined;
    const note = (error: Error): void => {
      if (hasCode(error, "STORAGE_FAILED")) failure = error;
      else ignoring(...STAYS)(error);
    };
    await forEach(groups.held(id), WIDTH, (group) => groups.node.forget(group.id).catch(note));
    if (failure !== undefined) throw failure;
  }
}
