// Reads what an event does to the rows of a map.
import type { Actor } from "../actor.ts";
import type { Dot } from "../dotted-version-vector.ts";
import { type Details, PLAIN } from "../kernel/delta-reader.ts";
import type { Decoded } from "../kernel/rebased-operation.ts";
import { reveal } from "../kernel/register.ts";
import type { Cancels } from "../kernel/removal.ts";
import type { Stored } from "../kernel/store.ts";
import { STAMP } from "../types/schema-stamp.ts";
import type { Intent } from "./rebaser.ts";

/** What an operation does to a row. `put` writes all plain fields of an existing one, and `merge` changes a merged field. */
type RowEffect = "insert" | "put" | "update" | "merge" | "delete";

export interface RowOperation {
  readonly key: string;
  readonly effect: RowEffect;
  readonly details: Details;
}

export interface RowWrite {
  readonly decoded: Decoded;
  readonly intent: Intent;
  readonly rows: readonly RowOperation[];
  readonly deleted: ReadonlySet<string>;
  readonly inserted: ReadonlySet<string>;
  /** The rows that it inserts or puts. */
  readonly whole: ReadonlySet<string>;
}

export function rowWriteOf(decoded: Decoded, intent: Intent): RowWrite {
  const rows = rowOperations(decoded);
  return {
    decoded,
    intent,
    rows,
    deleted: keysWith(rows, "delete"),
    inserted: keysWith(rows, "insert"),
    whole: keysWith(rows, "insert", "put"),
  };
}

/** Whether a write is any part of a move. `removes` is true for a part that deletes a row, and false for the others. */
export function isMove({ removes }: Intent): boolean {
  return removes !== undefined;
}

/** Whether the transaction of a write has more than one row, in this group or in others. */
export function hasSeveralRows({ intent, rows }: RowWrite): boolean {
  return intent.parts !== undefined || rows.some(({ key }) => key !== rows[0]?.key);
}

export function rowOperations({ operations: { paths, keys, values, details }, time }: Decoded): RowOperation[] {
  return paths
    .map(({ keys: [above] }, index): RowOperation => ({
      key: above ?? (keys[index] as string),
      effect: above === undefined ? effectOf(values[index], time) : "merge",
      details: details[index] ?? PLAIN,
    }))
    .filter(({ key }) => key !== "" && key !== STAMP);
}

function effectOf(stored: Stored, time: number): RowEffect {
  const value = reveal(stored);
  if (Array.isArray(value)) return value[1] >= time ? "put" : "update";
  return value === undefined ? "delete" : "insert";
}

export function keysWith(rows: readonly RowOperation[], ...effects: readonly RowEffect[]): Set<string> {
  return new Set(rows.filter(({ effect }) => effects.includes(effect)).map(({ key }) => key));
}

/** The events whose values an operation replaces or removes. */
export function namedIn({ actors, seqs, cancels }: Details, names: readonly Actor[]): Dot[] {
  const cancelled = ({ rows, children }: Cancels): Dot[] => [
    ...rows.map(({ actor, last }) => ({ actor: names[actor] as Actor, seq: last })),
    ...[...children.values()].flat().flatMap(cancelled),
  ];
  return [
    ...actors.map((actor, index) => ({ actor: names[actor] as Actor, seq: seqs[index] as number })),
    ...cancels.flatMap(([, each]) => each.flatMap(cancelled)),
  ];
}
