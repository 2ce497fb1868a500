// The file in which a client keeps its outbox record. A write is atomic; it can be slow, fail, or be cut by a crash.
import type { CoreOptions } from "@coppice/replication/testing";
import type { Stage } from "./stage.ts";

type Environment = NonNullable<CoreOptions["client"]>;

type Unmarked = (key: string, remaining?: Readonly<Record<string, number>>) => void;

export class OutboxFile {
  /** Whether the process has heard the server's size limit, or has read a record that was saved after that. */
  knowsLimit = false;
  /** Whether the last write has failed. */
  hasFailed = false;
  readonly #stage: Stage;
  readonly #unmarked: Unmarked;
  #marked: readonly string[] = [];
  #saved: { readonly json: string; readonly knowsLimit: boolean } | undefined;
  /** The writes under way, the oldest first. */
  #writes: (() => void)[] = [];
  #doneAt = 0;

  /** @param unmarked called with the key of a group whose marks on unsent writes are being withdrawn, and with those that remain */
  constructor(stage: Stage, unmarked: Unmarked = () => {}) {
    this.#unmarked = unmarked;
    this.#stage = stage;
  }

  /** The part of a client's environment that concerns the file. */
  open(): Pick<Environment, "outbox" | "saveOutbox"> {
    return {
      ...(this.#saved !== undefined && { outbox: JSON.parse(this.#saved.json) as NonNullable<Environment["outbox"]> }),
      saveOutbox: (record, done) => {
        const marked = Object.keys(record.groups).filter((key) => record.groups[key]?.neverSentAfter !== undefined);
        for (const key of this.#marked) this.#unmarked(key, record.groups[key]?.neverSentAfter);
        this.#marked = marked;
        this.#save(JSON.stringify(record), done);
      },
    };
  }

  /** What a process would read now. */
  get record(): Environment["outbox"] {
    return this.open().outbox;
  }

  #save(json: string, done: (isSaved: boolean) => void): void {
    const stage = this.#stage;
    const { timeline, random } = stage;
    const saved = { json, knowsLimit: this.knowsLimit };
    const write = (): void => void (this.#saved = saved);
    this.#writes.push(write);
    this.#doneAt =
      Math.max(this.#doneAt, timeline.now) + random.between(0.1, stage.fault("slow outbox", 0.2) ? 200 : 4);
    timeline.schedule(this.#doneAt - timeline.now, () => {
      if (this.#writes[0] !== write) return;
      this.#writes.shift();
      const hasFailed = stage.fault("failed outbox", 0.1);
      if (!hasFailed || random.chance(0.5)) write();
      stage.log?.("outbox", `${hasFailed ? "fails to save" : "has saved"} ${json}`);
      this.hasFailed = hasFailed;
      done(!hasFailed);
    });
  }

  /** Returns a function that puts the present file back. Call both while no process runs. */
  backUp(): () => void {
    const saved = this.#saved;
    return () => {
      this.#saved = saved;
      this.knowsLimit = saved?.knowsLimit === true;
    };
  }

  crash(isCleared: boolean): void {
    if (this.#stage.random.chance(0.5)) this.#writes[0]?.();
    this.#writes = [];
    this.hasFailed = false;
    if (isCleared) this.#saved = undefined;
    this.knowsLimit = this.#saved?.knowsLimit === true;
  }
}
