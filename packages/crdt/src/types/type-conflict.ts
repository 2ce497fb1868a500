/**
 * A reader without a declared shape shows one type at each place, so a second type there would hide a value, or be hidden by it.
 * These checks refuse the local write that would add one. Concurrent writes still merge, and each program then keeps using its own.
 */
import { CrdtError } from "../error.ts";
import type { Cursor } from "../kernel/cursor.ts";
import { KIND_LWW, KIND_MAP } from "../kernel/kinds.ts";
import { liveChild, mapAt } from "../kernel/map-view.ts";
import { type MapStore, type RegisterStore, type Store, isAlive } from "../kernel/store.ts";
import { LIST, listBody } from "../list/list-format.ts";
import { isEqualValue } from "../value-equality.ts";
import { cappedBody } from "./capped-format.ts";
import { readRegister } from "./lww-register.ts";

/** By kind. */
const NAMES = "- map lww gcounter pncounter mvregister ewflag dwflag orset gset rwset twopset orlog tree".split(" ");

/** Of the live stores under one key, the one that a reader without a declared shape shows. */
export function shownOf(first: Store | undefined, exceptKind?: number): Store | undefined {
  let chosen: Store | undefined;
  for (let store = first; store !== undefined; store = store.sibling) {
    if (store.kind === exceptKind) continue;
    if (isAlive(store) && (chosen === undefined || store.kind < chosen.kind)) chosen = store;
  }
  return chosen;
}

/** The value of a list's element. An empty inserted value only holds the place for what is written in the element. */
export function heldInElement(body: MapStore | undefined, id: string): Store | undefined {
  const inserted = liveChild(body, id, KIND_LWW) as RegisterStore | undefined;
  const value = readRegister(inserted);
  const isBlank = !value || isEqualValue(value, {}) || isEqualValue(value, []);
  return shownOf(body?.children.get(id), KIND_LWW) ?? (isBlank ? undefined : inserted);
}

/** Lists and capped counters are stored as maps. */
function nameOf(store: Store): string {
  if (store.kind !== KIND_MAP) return `of type ${NAMES[store.kind]}`;
  return listBody(store) ? "of type list" : cappedBody(store) ? "of type cappedcounter" : "a map";
}

export function typeConflict(key: string | number, held: Store, wanted: string | undefined): CrdtError {
  const message = `the value at ${JSON.stringify(key)} is ${nameOf(held)}, not ${wanted}; use its own type, or delete it first`;
  return new CrdtError("TYPE_CONFLICT", message);
}

function refuse(place: Cursor, key: string, held: Store, wanted: string | undefined): void {
  for (let above: Cursor | undefined = place; above !== undefined; above = above.parent)
    if (above.mixesTypes?.() === true) return;
  throw typeConflict(key, held, wanted);
}

/** Before a write of `kind` under a key of the map at `parent`. `twin`: a further kind that the writer knows there. */
export function checkKey(parent: Cursor, key: string, kind: number, twin: number = kind): void {
  const map = mapAt(parent);
  if (map === undefined || liveChild(map, key, kind) || liveChild(map, key, twin)) return;
  const held = shownOf(map.children.get(key));
  if (held !== undefined) refuse(parent, key, held, NAMES[kind]);
  // The name of a group's type already tells these from maps.
  else if (parent.parent && (listBody(map) ?? cappedBody(map))) refuse(parent, parent.key, map, "map");
}

/** The guard of a child of a map. */
export function guardChild(at: Cursor): void {
  if (!at.isAlive) checkKey(at.parent as Cursor, at.key, at.kind);
}

/** The guard of the body of a list or a capped counter. */
export function guardBody({ parent, key, kind }: Cursor): void {
  const map = parent?.parent && mapAt(parent);
  if (parent && map && !liveChild(map, key, kind) && isAlive(map))
    refuse(parent, parent.key, map, key === LIST ? "list" : "cappedcounter");
}

/** The guard of an element of a list. */
export function guardElement({ parent, key, kind }: Cursor): void {
  const body = mapAt(parent as Cursor);
  // Every element has a register.
  if (kind !== KIND_LWW && liveChild(body, key, kind)) return;
  const held = heldInElement(body, key);
  if (held !== undefined && held.kind !== kind) refuse(parent as Cursor, key, held, NAMES[kind]);
}
