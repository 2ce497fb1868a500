// Carries a server's journal from one era of the database into the next.
import { StorageError } from "@coppice/storage";
import { EraEnded, type SharedJournal } from "@coppice/storage/fleet";

/** The arguments or results of these mean something only within one era. Other calls are repeated in the next. */
const POSITIONAL: ReadonlySet<unknown> = new Set(["append", "compact", "confirm", "poll", "read"]);

export class Eras {
  /** How many eras have ended. */
  count = 0;
  /** No call of this journal spans two eras. The end of one appears as `IO`. */
  readonly journal: SharedJournal;
  readonly #inner: SharedJournal;
  readonly #ended: (cause: Error) => void;
  #joined = 0;
  #joining: Promise<void> | undefined;

  /** `ended` is called before anything of the next era is read or written. */
  constructor(inner: SharedJournal, ended: (cause: Error) => void) {
    this.#inner = inner;
    this.#ended = ended;
    this.journal = new Proxy(inner, {
      get: (_, name) => {
        const method: unknown = Reflect.get(inner, name);
        if (typeof method !== "function") return method;
        return (...values: unknown[]) =>
          this.#call(() => method.apply(inner, values) as Promise<unknown>, !POSITIONAL.has(name));
      },
    });
  }

  /** The database may have lost commits. */
  end(cause: Error): void {
    this.count++;
    this.#ended(cause);
  }

  async #call(run: () => Promise<unknown>, mayRepeat: boolean): Promise<unknown> {
    const era = this.count;
    try {
      if (this.#joined < era) await (this.#joining ??= this.#join().finally(() => (this.#joining = undefined)));
      const result = era === this.count ? await run() : undefined;
      if (era === this.count) return result;
    } catch (error) {
      if (!(error instanceof EraEnded) || this.#inner.rejoin === undefined) throw error;
      if (era === this.count) this.end(error);
    }
    if (mayRepeat) return await this.#call(run, false);
    throw new StorageError("IO", `${this.#inner.name} has restarted, failed over or been restored`);
  }

  async #join(): Promise<void> {
    const era = this.count;
    await this.#inner.rejoin?.();
    this.#joined = era;
  }
}
