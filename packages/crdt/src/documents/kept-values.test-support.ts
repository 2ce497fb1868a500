// Checks the values that a document has returned over time.
import { assert, expect } from "vitest";
import { isBytes, isDate } from "../realm.ts";
import type { Random } from "../testing/index.ts";
import type { AnyCrdtType } from "../type.ts";
import { documentPart } from "./value-parts.ts";

type Path = readonly string[];

function isContainer(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && !isBytes(value) && !isDate(value);
}

/** Shows all that a reader can tell apart: classes, the order of keys, and whether a container is frozen. */
export function described(value: unknown): string {
  if (isDate(value)) return `Date(${value.getTime()})`;
  if (isBytes(value)) return `bytes(${value.join()})`;
  if (!isContainer(value)) return typeof value === "string" ? JSON.stringify(value) : String(value);
  const entries = Object.entries(value).map(([key, item]) => `${key}: ${described(item)}`);
  const { name } = (Object.getPrototypeOf(value) as object).constructor;
  return `${Object.isFrozen(value) ? "" : "unfrozen "}${name}{${entries.join(", ")}}`;
}

/** Every part of a value, with the value itself. */
export function* partsOf(value: unknown, path: Path = []): Generator<readonly [Path, unknown]> {
  yield [path, value];
  if (isContainer(value)) for (const [key, item] of Object.entries(value)) yield* partsOf(item, [...path, key]);
}

function at(value: unknown, path: Path): unknown {
  return path.reduce((outer, key) => (isContainer(outer) && Object.hasOwn(outer, key) ? outer[key] : undefined), value);
}

/** Compares a random part, which may not exist, with that of the right value. */
export function checkPart(type: AnyCrdtType, state: unknown, right: unknown, random: Random): void {
  const [known] = random.pick([...partsOf(right)]);
  const path = known.length > 0 && random.chance(0.7) ? known : [...known, random.pick(["a", "0", "01", "length"])];
  const part = documentPart(type, state, path);
  expect([path, described(at(part?.read(), part?.rest ?? []))]).toEqual([path, described(at(right, path))]);
}

/** The names that both maps have, with different objects. */
export function replaced(former: ReadonlyMap<string, unknown>, objects: ReadonlyMap<string, unknown>): string[] {
  return [...objects.keys()].filter((name) => former.has(name) && former.get(name) !== objects.get(name));
}

/** The results of earlier reads. */
export class Results {
  readonly #described = new Map<unknown, string>();

  add(value: unknown): void {
    this.#described.set(value, described(value));
  }

  checkUnchanged(): void {
    for (const [value, text] of this.#described) assert.strictEqual(described(value), text);
  }

  /**
   * Changes a date or bytes in a value, as a careless caller does, and returns the objects on the path to it. Earlier results may
   * share them, and are forgotten.
   */
  spoil(value: unknown, random: Random): unknown[] {
    this.checkUnchanged();
    const mutable = [...partsOf(value)].filter(([, part]) => isDate(part) || isBytes(part));
    if (mutable.length === 0) return [];
    this.#described.clear();
    const [path, part] = random.pick(mutable);
    if (isDate(part)) part.setTime(part.getTime() + 1000);
    else if (isBytes(part)) part.set([(part[0] ?? 0) + 100]);
    return [value, ...path.map((_, index) => at(value, path.slice(0, index + 1)))];
  }
}
