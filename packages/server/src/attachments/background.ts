// Finishes what earlier calls and earlier runs have left: it releases confirmed uploads, and completes deletions.
import "@coppice/storage/dispose-symbols";
import { hasCode } from "./error.ts";
import type { FileGroups } from "./file-groups.ts";
import { deleteFile, entriesOf } from "./file-index.ts";
import type { LocalCopies } from "./local-copies.ts";
import { countParts } from "./manifest.ts";

const ignore = (): void => {};

/** Every job follows from what is stored. So one that fails is dropped, and the next connection or start finds it again. */
export class Background {
  readonly #groups: FileGroups;
  readonly #copies: LocalCopies;
  readonly #life = new AbortController();
  readonly #stops: (() => void)[];
  readonly #followed = new Set<string>();
  /** One upload is watched at a time, because each watcher looks at all unsent groups in every tick. */
  #uploads: Promise<void> = Promise.resolve();
  #sweeps: Promise<void> = Promise.resolve();

  constructor(groups: FileGroups, copies: LocalCopies) {
    this.#groups = groups;
    this.#copies = copies;
    const { node } = groups;
    const sweep = (): void => void (this.#sweeps = this.#sweeps.then(() => this.#sweep()).catch(ignore));
    this.#stops = [
      node.onPeer((event) => event === "join" && node.login === undefined && sweep()),
      node.onLogin((status) => status === "accepted" && sweep()),
    ];
    sweep();
  }

  /** Releases a file of this device once another node has it. If it is deleted meanwhile, its later parts are deleted too. */
  follow(id: string, size: number): void {
    const [groups, { signal }] = [this.#groups, this.#life];
    if (!groups.isPartial || this.#followed.has(id)) return;
    this.#followed.add(id);
    const run = async (): Promise<void> => {
      try {
        signal.throwIfAborted();
        if (groups.saveState(groups.fileId(id)).hasUnsent) await this.#copies.whenConfirmed(id, size, { signal });
        await this.#copies.release(id);
      } catch (error) {
        if (hasCode(error, "GROUP_DELETED") && groups.held(id).length > 0) await deleteFile(groups, id, size, signal);
      } finally {
        this.#followed.delete(id);
      }
    };
    this.#uploads = this.#uploads.then(run).catch(ignore);
  }

  async #sweep(): Promise<void> {
    const [groups, { signal }] = [this.#groups, this.#life];
    // A device that only reads has no need to download the index.
    if (groups.node.group(groups.indexId) === undefined) return;
    using index = await groups.openIndex(signal);
    const held = new Map<string, number>();
    for (const group of groups.held()) {
      const id = groups.fileOf(group.id) as string;
      held.set(id, (held.get(id) ?? 0) + 1);
    }
    const deleted = new Set([...held.keys()].filter((id) => groups.isDeleted(id)));
    for (const { id, size, state } of entriesOf(index)) {
      if (state === "deleting") deleted.add(id);
      // With fewer groups it is an interrupted download, which the next read continues.
      else if ((held.get(id) ?? 0) > countParts(size)) this.follow(id, size);
    }
    for (const id of deleted) await deleteFile(groups, id, 0, signal);
  }

  close(): void {
    this.#life.abort();
    for (const stop of this.#stops) stop();
  }
}
