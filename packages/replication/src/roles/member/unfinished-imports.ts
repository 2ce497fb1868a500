// Reports a restore or import that has not finished. Only its repetition or an operator ends that, and no peer.
import { type GroupStorage, type ImportMark, UNFINISHED_IMPORT, importMarks } from "@coppice/storage";
import type { Membership } from "../../core/membership/membership.ts";
import type { Condition } from "./condition.ts";

export class UnfinishedImports {
  readonly #storage: GroupStorage;
  readonly #membership: Membership;
  #marks: readonly ImportMark[] = [];
  #atStart: ReadonlySet<string> | undefined;
  #loading: Promise<void> = Promise.resolve();

  constructor(storage: GroupStorage, membership: Membership) {
    this.#storage = storage;
    this.#membership = membership;
  }

  /** Call it at the start, and in a fleet whenever the marks have changed. */
  load(): Promise<void> {
    const read = async (): Promise<void> => {
      this.#marks = await importMarks(this.#storage).list();
      const firsts = this.#marks.map(({ first }) => first);
      this.#atStart = new Set(firsts.filter((first) => this.#atStart?.has(first) !== false));
      // An import of some groups into a fleet that serves users must not take all its servers away from them.
      this.#membership.hasUnfinishedImport = this.#marks.some(
        ({ first, prefix, wasEmpty }) => this.#atStart?.has(first) === true || (wasEmpty && prefix === ""),
      );
    };
    return (this.#loading = this.#loading.then(read, read));
  }

  *conditions(): Generator<Condition> {
    if (this.#marks.length === 0) return;
    const blocksReadiness = this.#membership.hasUnfinishedImport;
    yield { kind: "damaged", damage: "unfinished", message: UNFINISHED_IMPORT, blocksReadiness };
  }

  /** Returns whether there was any. */
  async accept(): Promise<boolean> {
    const store = importMarks(this.#storage);
    const marks = await store.list();
    for (const mark of marks) await store.remove(mark);
    await this.load();
    return marks.length > 0;
  }
}
