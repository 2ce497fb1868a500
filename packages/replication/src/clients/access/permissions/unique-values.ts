// Enforces the unique indexes of a check within one loaded group.
import type { Trial, TrialOutcome } from "@coppice/crdt";
import type { GroupEngine } from "../../../core/group/engine.ts";
import { TappedKeys } from "./tapped-keys.ts";

/** The index is built again after so many changes, or as many as it had rows if that is more. */
const CHANGES_MIN = 10_000;

export interface UniqueIndex {
  readonly name: string;
  /** The texts that a value reserves in its group. */
  textsOf(value: unknown): readonly string[];
}

/** The index only names candidates, which are then read. So a refused or overwritten value need not be removed from it. */
export class UniqueValues {
  readonly #indexes: readonly UniqueIndex[];
  readonly #holders = new Map<string, string[]>();
  /** Keys that were written since the last use, by anybody. */
  readonly #touched = new Set<string>();
  #changesLeft = -1;

  constructor(indexes: readonly UniqueIndex[], engine: GroupEngine) {
    this.#indexes = indexes;
    const { tap } = engine;
    engine.tap = (given) => {
      const watched = tap?.(given) ?? given;
      if (this.#touched.size > this.#changesLeft) {
        this.#changesLeft = -1;
        this.#touched.clear();
      }
      return new TappedKeys(this.#touched, watched);
    };
  }

  /** Returns the reason to refuse the last event of a trial. */
  judge(trial: Trial, { changes }: TrialOutcome): string | undefined {
    for (const { key, after } of changes) this.#add(key, after);
    for (const { key, before, after } of changes) {
      for (const index of after === undefined ? [] : this.#indexes) {
        const has = (value: unknown, text: string): boolean =>
          value !== undefined && index.textsOf(value).includes(text);
        const isTaken = (text: string): boolean =>
          !has(before, text) &&
          this.#holders.get(text)?.some((other) => other !== key && has(trial.get(other), text)) === true;
        if (index.textsOf(after).some(isTaken))
          return `row ${JSON.stringify(key)}: another row has that value of the unique index ${index.name}`;
      }
    }
    return undefined;
  }

  /** Call before a trial gets its first event. */
  update(trial: Trial): this {
    const keys = this.#changesLeft < 0 ? [...trial.keys()] : this.#touched;
    if (Array.isArray(keys)) {
      this.#holders.clear();
      this.#changesLeft = keys.length + Math.max(CHANGES_MIN, keys.length);
    }
    for (const key of keys) this.#add(key, trial.get(key));
    this.#touched.clear();
    return this;
  }

  #add(key: string, value: unknown): void {
    if (value === undefined) return;
    this.#changesLeft--;
    for (const text of this.#indexes.flatMap((index) => index.textsOf(value))) {
      const keys = this.#holders.get(text);
      if (keys === undefined) this.#holders.set(text, [key]);
      else if (!keys.includes(key)) keys.push(key);
    }
  }
}

/** For `Check.uniqueValues`. */
export function uniqueValues(indexes: readonly UniqueIndex[]): (engine: GroupEngine) => UniqueValues {
  const all = new WeakMap<GroupEngine, UniqueValues>();
  return (engine) => {
    const values = all.get(engine) ?? new UniqueValues(indexes, engine);
    all.set(engine, values);
    return values;
  };
}
