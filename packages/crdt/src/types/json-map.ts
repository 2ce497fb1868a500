import type { Cursor } from "../kernel/cursor.ts";
import { type NestableType, type Part, partOf } from "../kernel/kernel-type.ts";
import { ABSENT, recordReader } from "../kernel/kept-reads.ts";
import { KIND_BODY, KIND_LWW, KIND_MAP } from "../kernel/kinds.ts";
import { liveChild, liveKeys } from "../kernel/map-view.ts";
import { repeatChildRegister, writeChildRegister } from "../kernel/register.ts";
import { clearMap, removeKey } from "../kernel/removal.ts";
import { repeatRemovals } from "../kernel/repeat.ts";
import { type MapStore, type RegisterStore, type Store } from "../kernel/store.ts";
import { NESTED_RULES } from "../rebase/nested.ts";
import { type Elements, ListCursor, type ListMutator, type ListView } from "../list/list-cursor.ts";
import { listReader } from "../list/list-value.ts";
import { ANCHOR, MOVED, listBody } from "../list/list-format.ts";
import { readRegister } from "./lww-register.ts";
import type { Value } from "../value.ts";
import { isEqualValue } from "../value-equality.ts";
import { isPlainObject } from "../realm.ts";
import { kernelType } from "./on-kernel.ts";
import { checkKey, guardElement } from "./type-conflict.ts";

/** Plain data as a tree of maps: each object is a map, everything else a value. */
export type JsonMapValue = { readonly [key: string]: Value };

/** The keys from the root to a value. */
export type JsonPath = readonly string[];

/** Reads a tree of plain data. */
export interface JsonMapView {
  /** Returns the data at a path. */
  get(path: JsonPath): Value | undefined;
  /** Returns whether a path exists. */
  has(path: JsonPath): boolean;
  /** Returns the whole tree as plain data. */
  toJSON(): JsonMapValue;
  /**
   * Returns the list at a path, which is empty if the path does not exist. Throws `TypeError` if the path has another
   * value.
   */
  list(path: JsonPath): ListView<Value>;
}

/** Changes a tree of plain data. */
export interface JsonMapMutator extends JsonMapView {
  /**
   * Replaces the data at a path. Objects become maps, so concurrent changes to other keys merge; arrays and scalars are
   * single values. Throws `TypeError` for anything but a {@link Value}.
   */
  set(path: JsonPath, data: Value): void;
  /** Merges an object into the existing data, and keeps the other keys. */
  assign(data: JsonMapValue): void;
  /** Replaces the whole tree with `data`, and writes only what differs. */
  fromJSON(data: JsonMapValue): void;
  /** Removes the data at a path, and returns whether there was any. */
  delete(path: JsonPath): boolean;
  /** Replaces the data at a path with a list, which reads as an array and merges concurrent changes. */
  setList(path: JsonPath, elements: readonly Value[]): void;
  /** The list at a path, which the first insertion creates. Its `at` is for elements that are objects. */
  list(path: JsonPath): ListMutator<Value, JsonMapMutator>;
}

class JsonMapCursor implements JsonMapMutator {
  readonly #cursor: Cursor;

  constructor(cursor: Cursor) {
    this.#cursor = cursor;
  }

  get(path: JsonPath): Value | undefined {
    const [place, key] = this.#split(path);
    return readAt(place.find() as MapStore | undefined, key);
  }

  has(path: JsonPath): boolean {
    const [place, key] = this.#split(path);
    return partAt(place.find() as MapStore | undefined, key) !== undefined;
  }

  toJSON(): JsonMapValue {
    return readMap(this.#cursor.find());
  }

  set(path: JsonPath, data: Value): void {
    this.#cursor.begin();
    const [place, key] = this.#split(path);
    removeValueAbove(place, this.#cursor);
    put(place, key, data);
  }

  setList(path: JsonPath, elements: readonly Value[]): void {
    if (!Array.isArray(elements)) throw new TypeError("the elements of a list are given as an array");
    // An empty object replaces what was there, and leaves no trace.
    this.set(path, {});
    const list = this.list(path);
    list.create();
    for (const element of elements as readonly Value[]) list.push(element);
  }

  list(path: JsonPath): JsonList {
    const [place, key] = this.#split(path);
    const cursor = place.child(key, KIND_MAP, guardStep);
    if (listBody(cursor.find()) === undefined) {
      const isBelowValue = (_: string, depth: number): boolean => depth > 0 && this.#isValue(path.slice(0, depth));
      if (this.has(path) || path.some(isBelowValue)) {
        throw new TypeError(
          `${JSON.stringify(path)} holds no list, and is not free for one: setList replaces what is there`,
        );
      }
    }
    return new ListCursor(cursor, jsonElements);
  }

  /** Whether something other than an object is at a path. */
  #isValue(path: JsonPath): boolean {
    const [place, key] = this.#split(path);
    const inner = liveChild(place.find() as MapStore | undefined, key, KIND_MAP);
    return inner === undefined ? this.has(path) : listBody(inner) !== undefined;
  }

  assign(data: JsonMapValue): void {
    this.#cursor.begin();
    checkRecord(data);
    for (const [key, item] of Object.entries(data)) put(this.#cursor, key, item);
  }

  fromJSON(data: JsonMapValue): void {
    this.#cursor.begin();
    checkRecord(data);
    repeatRemovals(this.#cursor);
    become(this.#cursor, data);
  }

  delete(path: JsonPath): boolean {
    const [place, key] = this.#split(path);
    const wasThere = removeKey(place, key);
    if (wasThere) removeUncovered(place, this.#cursor);
    return wasThere;
  }

  #split(path: JsonPath): [Cursor, string] {
    if (!Array.isArray(path)) throw new TypeError('a path is a list of keys, such as ["user", "name"]');
    const key: unknown = path.at(-1);
    if (typeof key !== "string") throw new TypeError("a path has at least one key, and only strings");
    return [path.slice(0, -1).reduce((cursor, step) => cursor.child(step, KIND_MAP, guardStep), this.#cursor), key];
  }
}

/** An object and a value replace each other. Any other type is hidden from this one, so its writer cannot mean to replace it. */
function guardStep(at: Cursor): void {
  if (!at.isAlive) checkKey(at.parent as Cursor, at.key, KIND_MAP, KIND_LWW);
}

function isRecord(data: unknown): data is JsonMapValue {
  return typeof data === "object" && data !== null && isPlainObject(data);
}

function checkRecord(data: unknown): void {
  if (!isRecord(data))
    throw new TypeError("the whole of a jsonMap is an object; what stands at a path may be any value");
}

/** Writes data under a key, where something else may stand. */
function put(place: Cursor, key: string, data: Value): void {
  checkKey(place, key, isRecord(data) ? KIND_MAP : KIND_LWW, isRecord(data) ? KIND_LWW : KIND_MAP);
  const map = place.find() as MapStore | undefined;
  if (!isRecord(data)) {
    if (liveChild(map, key, KIND_MAP) !== undefined) removeKey(place, key);
    writeChildRegister(place, key, KIND_LWW, data);
    return;
  }
  if (liveChild(map, key, KIND_LWW) !== undefined || liveChild(map, key, KIND_MAP) !== undefined) removeKey(place, key);
  const inner = place.child(key, KIND_MAP);
  for (const [name, item] of Object.entries(data)) put(inner, name, item);
}

/** Removes the value that stands where the path to `place` needs an object: only hidden, it would come back. */
function removeValueAbove(place: Cursor, top: Cursor): void {
  const { parent, key } = place;
  if (parent === undefined || place === top) return;
  removeValueAbove(parent, top);
  if (listBody(place.find()) !== undefined) {
    throw new TypeError(`${JSON.stringify(key)} is a list: change its elements with list(path).at(index)`);
  }
  if (!place.isAlive && liveChild(parent.find() as MapStore | undefined, key, KIND_LWW)) removeKey(parent, key);
}

/** Removes the values, written by others at the same time, that objects on the way to `place` hid until they went. */
function removeUncovered(place: Cursor, top: Cursor): void {
  const { parent, key } = place;
  if (parent === undefined || place === top) return;
  const map = parent.find() as MapStore | undefined;
  if (liveChild(map, key, KIND_MAP) !== undefined) return;
  if (liveChild(map, key, KIND_LWW) !== undefined) removeKey(parent, key);
  removeUncovered(parent, top);
}

/** Makes the map at a cursor equal to `data`, with the fewest changes. */
function become(cursor: Cursor, data: JsonMapValue): void {
  const map = cursor.find() as MapStore | undefined;
  const wanted = new Map(Object.entries(data));
  if (wanted.size === 0 && map !== undefined) clearMap(cursor);
  for (const key of Array.from(liveKeys(map))) if (!wanted.has(key)) removeKey(cursor, key);
  for (const [key, item] of wanted) {
    const present = liveChild(map, key, isRecord(item) ? KIND_MAP : KIND_LWW);
    if (listBody(liveChild(map, key, KIND_MAP)) !== undefined) {
      if (Array.isArray(item)) becomeList(cursor.child(key, KIND_MAP), item);
      else put(cursor, key, item);
    } else if (isRecord(item) && present !== undefined) {
      const inner = cursor.child(key, KIND_MAP);
      become(inner, item);
      removeUncovered(inner, cursor);
    } else if (present === undefined || !isEqualValue(readRegister(present), item)) put(cursor, key, item);
    else repeatChildRegister(cursor, key, present as RegisterStore);
  }
}

type JsonList = ListCursor<Value, JsonMapMutator, Value>;

const jsonElements: Elements<Value, JsonMapMutator, Value> = {
  read: (body, id) => readAt(body, id) as Value,
  write(body, id, data) {
    if (isRecord(data)) new JsonMapCursor(body.child(id, KIND_MAP)).assign(data);
    writeChildRegister(body, id, KIND_LWW, isRecord(data) ? {} : data);
  },
  bind(body, id) {
    const map = body.find() as MapStore;
    const cursor = new JsonMapCursor(body.child(id, KIND_MAP, guardElement));
    if (liveChild(map, id, KIND_MAP) !== undefined) return cursor;
    const value = readAt(map, id);
    if (!isRecord(value)) throw new TypeError("this element is not an object: replace it with set(index, value)");
    // A writer without this type, such as the gateway, inserts an object as one value.
    if (Object.keys(value).length > 0) this.write(body, id, value);
    return cursor;
  },
};

const readList = listReader(jsonElements.read);

/** Makes a list equal to `data`: the equal elements at both ends stay, and those between are changed by index. */
function becomeList(cursor: Cursor, data: readonly Value[]): void {
  if (cursor.begin().unconfirmedFrom !== undefined) repeatValues(cursor);
  const list: JsonList = new ListCursor(cursor, jsonElements);
  const present = list.range();
  let shared = Math.min(present.length, data.length);
  for (let back = -1; shared > 0 && isEqualValue(present.at(back), data.at(back)); back--) shared--;
  for (const [index, item] of data.slice(0, shared).entries()) {
    if (isEqualValue(present[index], item)) continue;
    if (isRecord(present[index]) && isRecord(item)) list.at(index).fromJSON(item);
    else list.set(index, item);
  }
  const added = data.length - present.length;
  if (added < 0) list.delete(shared, -added);
  for (let index = shared; index < shared + added; index++) list.insert(index, data[index] as Value);
}

/** Repeats the unconfirmed values below a map. Elements keep their ids, so none is added twice. A rebase brings their anchors. */
function repeatValues(cursor: Cursor): void {
  const map = cursor.find() as MapStore | undefined;
  // A move needs its element.
  const keys = [...liveKeys(map)].sort((a, b) => Number(a.startsWith(MOVED)) - Number(b.startsWith(MOVED)));
  for (const key of keys) {
    const isOfList = cursor.kind === KIND_BODY;
    if (isOfList && (key.startsWith(ANCHOR) || (key.startsWith(MOVED) && !liveChild(map, key.slice(1), KIND_LWW))))
      continue;
    repeatChildRegister(cursor, key, liveChild(map, key, KIND_LWW) as RegisterStore | undefined);
    for (const kind of [KIND_MAP, KIND_BODY])
      if (liveChild(map, key, kind) !== undefined) repeatValues(cursor.child(key, kind));
  }
}

function readAt(map: MapStore | undefined, key: string): Value | undefined {
  const inner = liveChild(map, key, KIND_MAP);
  if (inner === undefined) return readRegister(liveChild(map, key, KIND_LWW));
  const body = listBody(inner);
  return body === undefined ? readMap(inner) : readList(body);
}

function partAt(map: MapStore | undefined, key: string): Part | undefined {
  const inner = liveChild(map, key, KIND_MAP);
  if (inner !== undefined)
    return partOf(listBody(inner) ? { read: () => readAt(map, key) } : { read: readMap, part: partAt }, inner);
  const value = readAt(map, key);
  return value === undefined ? undefined : { nesting: { read: () => value }, store: undefined };
}

const readMap: (store: Store | undefined) => JsonMapValue = recordReader((map, key) => {
  const value = readAt(map, key);
  return value === undefined ? ABSENT : value;
});

/**
 * JSON as a tree of maps. Concurrent changes to different keys merge at every level; for arrays and scalars, the last
 * write wins. If one replica writes an object where another writes a value, the object is shown, and removing it
 * removes both.
 *
 * For an array whose changes should merge, use `setList` or `list`. An empty object is not stored.
 */
export const jsonMap: NestableType<JsonMapValue, JsonMapMutator, JsonMapView> = kernelType(
  "ormap",
  { kind: KIND_MAP, bind: (cursor) => new JsonMapCursor(cursor), read: readMap, part: partAt },
  ["set", "get", "has", "assign", "fromJSON", "toJSON", "delete", "setList"],
  NESTED_RULES,
);
