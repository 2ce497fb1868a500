// Decides whether the only object of a JSON file is a row, or a wrapper around the rows.
import { copyOf, isRecord } from "../copy-of.ts";
import type { TableDefinition } from "../table/definition.ts";
import { pathOf } from "../table/foreign-values.ts";
import type { AnyRow } from "../table/table-index.ts";
import { watchCell } from "./emptied-fields.ts";
import type { Validated } from "./row-probe.ts";
import { textsIn } from "./text-origins.ts";

export class SoleObject {
  readonly #object: AnyRow;
  /** The members that the option `row` has read. */
  readonly #read = new Set<string>();

  constructor(object: AnyRow) {
    this.#object = object;
  }

  /** Calls the option `row` with a copy of the object. */
  pass<Result>(line: AnyRow, make: (line: AnyRow) => Result): Result {
    for (const name of Object.keys(line)) watchCell(line, name, this.#read);
    // The result may contain the object itself.
    return copyOf(make(line));
  }

  /** A function for the items finds none of their members in a wrapper. */
  get isRead(): boolean {
    return this.#read.size > 0;
  }

  /** Whether an error of `row` is about the object. It is not if `row` only copied one that is unlike its items. */
  owns(error: unknown): boolean {
    const names = Object.keys(this.#object);
    const isCopied = error instanceof TypeError && this.#read.size === names.length;
    const items = listsIn(this.#object).map(([first]) => Object(first) as object);
    return this.isRead && (!isCopied || items.some((item) => names.some((name) => name in item)));
  }

  /** Whether the object, or what `row` has made of it, has a key or all that the schema needs to make one. */
  yieldsRow(made: AnyRow, { schema, keyFields }: TableDefinition): boolean {
    const hasKey = (row: AnyRow): boolean => keyFields.every((field) => this.#isKeyPart(row[field]));
    if (keyFields.every((field) => Object.hasOwn(made, field) && made[field] !== undefined)) return hasKey(made);
    try {
      const { value = {}, issues } = schema["~standard"].validate(made) as Validated;
      return issues?.every((issue) => made[String(pathOf(issue)[0])] !== undefined) ?? hasKey(value);
    } catch {
      // A schema's own parser need not expect a wrapper.
      return false;
    }
  }

  /** `String(line.id)`, `Number(line.id)` and `line.id ?? ""` make no key of a missing member. */
  #isKeyPart(part: unknown): boolean {
    if (typeof part !== "string") return part !== undefined && part !== null && !Number.isNaN(part);
    const word = /undefined|NaN|^$/.exec(part)?.[0];
    if (word === undefined) return true;
    const members = Object.values(this.#object).filter((value) => listsIn(value).length === 0);
    return textsIn(members).some((text) => (word === "" ? text === "" : text.includes(word)));
  }
}

/** The arrays of a value that are not within another. */
function listsIn(value: unknown): unknown[][] {
  if (Array.isArray(value)) return [value];
  return isRecord(value) ? Object.values(value).flatMap(listsIn) : [];
}
