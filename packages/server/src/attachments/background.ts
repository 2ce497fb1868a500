// Finishes what earlier calls and earlier runs have left: it releases confirmed uploads, and completes deletions.
import "@coppice/storage/dispose-symbols";
import type { FileGroups } from "./file-groups.ts";
import { clearDeleted, deleteFile, entriesOf, entryOf, isOutdated } from "./file-index.ts";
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
  readonly #uncleared = new Set<string>();
  /** One upload is watched at a time, because each watcher looks at all unsent groups in every tick. */
  #uploads: Promise<void> = Promise.resolve();
  #sweeps: Promise<void> = Promise.resolve();

  constructor(groups: FileGroups, copies: LocalCopies) {
    this.#groups = groups;
    this.#copies = copies;
    const { node } = groups;
    const sweep = (): void => this.#queue(() => this.#sweep());
    this.#stops = [
      node.onChange((changed) => changed.forEach((group) => this.#clearIfDeleted(groups.fileOf(group)))),
      node.onPeer((event) => event === "join" && node.login === undefined && sweep()),
      node.onLogin((status) => status === "accepted" && sweep()),
    ];
    sweep();
  }

  /** Releases a file of this device once another node has it. */
  follow(id: string, size: number): void {
    const [groups, { signal }] = [this.#groups, this.#life];
    if (!groups.isPartial || this.#followed.has(id)) return;
    this.#followed.add(id);
    const run = async (): Promise<void> => {
      try {
        signal.throwIfAborted();
        if (groups.saveState(groups.fileId(id)).hasUnsent) await this.#copies.whenConfirmed(id, size, { signal });
        await this.#copies.release(id);
      } finally {
        this.#followed.delete(id);
      }
    };
    this.#uploads = this.#uploads.then(run).catch(ignore);
  }

  #queue(job: () => Promise<void>): void {
    this.#sweeps = this.#sweeps.then(() => (this.#life.signal.aborted ? undefined : job())).catch(ignore);
  }

  #clearIfDeleted(id: string | undefined): void {
    if (id === undefined || this.#uncleared.has(id) || !this.#groups.isDeleted(id)) return;
    this.#uncleared.add(id);
    this.#queue(() => (this.#uncleared.delete(id), clearDeleted(this.#groups, id)));
  }

  async #sweep(): Promise<void> {
    const [groups, { signal }] = [this.#groups, this.#life];
    const held = new Map<string | undefined, number>();
    for (const group of groups.held()) held.set(groups.fileOf(group.id), (held.get(groups.fileOf(group.id)) ?? 0) + 1);
    for (const id of held.keys()) this.#clearIfDeleted(id);
    for (const state of await groups.setAside(groups.prefix)) this.#clearIfDeleted(groups.fileOf(state.id));
    // A device that only reads has no need to download the index.
    if (groups.node.group(groups.indexId) === undefined) return;
    using index = await groups.openIndex(signal);
    // With fewer groups it is an interrupted download, which the next read continues.
    for (const { id, size } of entriesOf(index)) if ((held.get(id) ?? 0) > countParts(size)) this.follow(id, size);
    await index.synced({ signal });
    // A device hears of the deletion of a closed group only if it asks.
    for (const id of groups.isPartial ? held.keys() : [])
      if (id !== undefined && entryOf(index, id) === undefined) await this.#ask(id).catch(ignore);
    for (const entry of entriesOf(index))
      if (entry.state === "deleting" || isOutdated(groups, entry)) await deleteFile(groups, entry, signal);
  }

  async #ask(id: string): Promise<void> {
    const { signal } = this.#life;
    using manifest = await this.#groups.open(id, "manifest", signal);
    await manifest.synced({ signal });
  }

  close(): void {
    this.#life.abort();
    for (const stop of this.#stops) stop();
  }
}
