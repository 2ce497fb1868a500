// Copies the merged fields of a row as they are stored, so that a move keeps those that the program does not declare.
import { CrdtError } from "../error.ts";
import { addToCounter, counterValue } from "../kernel/counter.ts";
import type { Cursor } from "../kernel/cursor.ts";
import type { AnyNestableType } from "../kernel/kernel-type.ts";
import { KIND_BODY, KIND_MAP, KIND_MVREGISTER, SHAPE_COUNTER, SHAPE_LOG, SHAPE_MAP } from "../kernel/kinds.ts";
import { appendToLog, visibleEntries } from "../kernel/log.ts";
import { liveDots, reveal, writeRegister } from "../kernel/register.ts";
import { type MapStore, type RegisterDot, type Store, isAlive } from "../kernel/store.ts";
import { allValues, restored } from "./register-values.ts";
import { otherActor } from "../types/bounded-rights.ts";
import { CAPPED } from "../types/capped-format.ts";
import { type RowMapView, mergedRow } from "../types/row-map.ts";
import { STAMP } from "../types/schema-stamp.ts";

type Write = (at: Cursor) => void;

/**
 * Reads the merged fields of a row, and returns a function that writes them to a new row; undefined if they are empty. Throws
 * `UNSUPPORTED_VERSION` for concurrent values that only the declaration of their field can merge.
 *
 * @internal For the other packages of this project.
 */
export function copyRowFields(
  rows: RowMapView<unknown>,
  key: string,
  fields: Readonly<Record<string, AnyNestableType>>,
): ((rows: RowMapView<unknown>, key: string) => void) | undefined {
  const from = fieldsAt(rows, key);
  const store = from.find() as MapStore | undefined;
  if (store === undefined || !isAlive(store)) return undefined;
  const write = copyMap(from, store, { name: "struct", parts: { fields } });
  return (target, name) => write(fieldsAt(target, name));
}

function fieldsAt(rows: RowMapView<unknown>, key: string): Cursor {
  return (rows as unknown as { readonly cursor: Cursor }).cursor.child(key, KIND_MAP);
}

type Declared = Pick<AnyNestableType, "name" | "parts"> | undefined;

function copyMap(from: Cursor, map: MapStore, type: Declared): Write {
  const writes: Write[] = [];
  const { child, fields = {} } = type?.parts ?? {};
  const isGrant = from.parent?.kind === KIND_BODY && from.parent.key === CAPPED;
  for (const [key, first] of map.children) {
    // The mover gets all rights of a capped counter, so their transfers stay behind.
    if (isGrant && otherActor(key) !== undefined) continue;
    for (let store: Store | undefined = first; store !== undefined; store = store.sibling) {
      if (!isAlive(store)) continue;
      const { kind } = store;
      const inner = kind === KIND_BODY ? type : Object.hasOwn(fields, key) ? fields[key] : child;
      const at = from.child(key, kind);
      const write = store.shape === SHAPE_MAP ? copyMap(at, store, inner) : copyLeaf(at, store, type);
      writes.push((to) => write(to.child(key, kind)));
    }
  }
  return (to) => writes.forEach((write) => write(to));
}

function copyLeaf(from: Cursor, store: Exclude<Store, MapStore>, parent: Declared): Write {
  if (store.shape === SHAPE_COUNTER) {
    const amount = counterValue(store);
    return (to) => addToCounter(to, amount);
  }
  if (store.shape === SHAPE_LOG) {
    const values = visibleEntries(store).map(({ value }) => reveal(value));
    return (to) => values.forEach((value) => appendToLog(to, value));
  }
  const value = registerValue(from, liveDots(store), parent);
  return (to) => writeRegister(to, value);
}

function registerValue(at: Cursor, dots: readonly RegisterDot[], parent: Declared): unknown {
  if (at.kind !== KIND_MVREGISTER || at.key === STAMP) return restored(at, dots);
  const row = mergedRow(dots);
  if (row !== undefined && parent?.name === "rowmap") return row;
  if (dots.length === 1) return restored(at, dots);
  if (row === undefined || parent !== undefined) return allValues(dots);
  const message =
    "the row has concurrent values in a merged field that this version does not declare; upgrade to move it";
  throw new CrdtError("UNSUPPORTED_VERSION", message);
}
