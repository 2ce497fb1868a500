/** LevelDB's logs as files, as far as it takes to sync them. */
export interface LogFiles {
  /** Names of the logs, the oldest first. */
  list(): Promise<readonly string[]>;
  /** Bytes of a log; undefined when it is gone. */
  size(name: string): number | undefined;
  /**
   * Resolves once a log is on stable storage. LevelDB removes a log when a synced table holds its contents, so one that is
   * gone needs nothing.
   */
  sync(name: string): Promise<void>;
  /** Resolves once the names of new logs are on stable storage. */
  syncNames(): Promise<void>;
  /** Takes note that a log, up to so many bytes, and all earlier logs are on stable storage. */
  note(name: string, bytes: number): void;
}

/**
 * Makes a synced write cover all writes before it.
 *
 * LevelDB syncs only the log that it writes to. When its buffer is full it begins another log and closes the one before
 * without a sync: a power cut can take that one, and leave the synced write behind it (google/leveldb issue 193).
 */
export class LogSync {
  readonly #files: LogFiles;
  #current: string | undefined;
  /** The size of that log after the last write, if that was synced. */
  #syncedBytes: number | undefined;

  constructor(files: LogFiles) {
    this.#files = files;
  }

  /** LevelDB was opened, and writes to another log. */
  opened(): void {
    this.#current = this.#syncedBytes = undefined;
  }

  /** Runs each write of LevelDB, with nothing beside it. After a synced one, it syncs the logs that the write does not cover. */
  async cover(write: () => Promise<void>, isSynced: boolean): Promise<void> {
    if (!isSynced) {
      this.#syncedBytes = undefined;
      return await write();
    }
    const before = this.#syncedBytes ?? this.#size();
    this.#syncedBytes = undefined;
    await write();
    let bytes = this.#size();
    // Every write makes its log longer. One that did not grow was left for another.
    if (before === undefined || bytes === undefined || bytes <= before) {
      await this.#syncEarlier();
      bytes = this.#size();
    }
    this.#syncedBytes = bytes;
    if (this.#current !== undefined && bytes !== undefined) this.#files.note(this.#current, bytes);
  }

  /** Syncs all logs, when LevelDB cannot write any more. */
  async syncAll(): Promise<void> {
    await Promise.all((await this.#files.list()).map((log) => this.#files.sync(log)));
  }

  async #syncEarlier(): Promise<void> {
    const logs = await this.#files.list();
    await Promise.all([...logs.slice(0, -1).map((log) => this.#files.sync(log)), this.#files.syncNames()]);
    this.#current = logs.at(-1);
  }

  #size(): number | undefined {
    return this.#current === undefined ? undefined : this.#files.size(this.#current);
  }
}
