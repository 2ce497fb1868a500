// A place in the kernel states of a revert, and what is known of its type.
import type { Cursor } from "../kernel/cursor.ts";
import { showElement } from "../kernel/element.ts";
import type { AnyNestableType } from "../kernel/kernel-type.ts";
import { KIND_LWW, KIND_MAP, KIND_MVREGISTER, KIND_TREE } from "../kernel/kinds.ts";
import { liveDots } from "../kernel/register.ts";
import { type MapStore, type RegisterStore, type Store, isAlive } from "../kernel/store.ts";
import { LIST } from "../list/list-format.ts";
import { CAPPED } from "../types/capped-format.ts";
import { type StoredRow, mergedRow } from "../types/row-map.ts";
import { isBody } from "../undo/changes.ts";
import { valueToJson } from "../value-json.ts";

export type Declared = Pick<AnyNestableType, "name" | "parts">;

/** Makes the writes at one place, given its cursor in the open event. */
export type Write = (at: Cursor) => void;

export function inOrder(writes: readonly Write[]): Write | undefined {
  return writes.length === 0 ? undefined : (at) => writes.forEach((write) => write(at));
}

export class Place {
  /** A read-only cursor. */
  readonly at: Cursor;
  /** Undefined if the program has not declared it. A map of that kind may be a `rowMap`. */
  readonly type: Declared | undefined;
  readonly parent: Place | undefined;

  constructor(at: Cursor, type: Declared | undefined, parent?: Place) {
    this.at = at;
    this.type = type;
    this.parent = parent;
  }

  get isTable(): boolean {
    return this.type?.name === "rowmap";
  }

  /** Whether it is the body of a list. */
  get isList(): boolean {
    return isBody(this.at, LIST);
  }

  /** Whether it is the body of a capped counter. */
  get isCapped(): boolean {
    return isBody(this.at, CAPPED);
  }

  get mayBeTable(): boolean {
    return this.type === undefined && this.at.kind === KIND_MAP;
  }

  get path(): string {
    return this.parent?.pathOf(this.at.key) ?? "";
  }

  pathOf(key: string): string {
    const { path } = this;
    if (this.at.kind === KIND_MAP && (key === LIST || key === CAPPED)) return path;
    const element = this.at.kind === KIND_MAP || this.at.kind === KIND_TREE ? key : showElement(key);
    const name = typeof element === "string" ? element : JSON.stringify(valueToJson(element));
    return path === "" ? name : `${path}/${name}`;
  }

  child(key: string, kind: number): Place {
    const at = this.at.child(key, kind);
    if (isBody(at, LIST)) return new Place(at, this.type?.name === "list" ? this.type : { name: "list" }, this);
    const { child, fields } = this.type?.parts ?? {};
    if (this.isTable) return new Place(at, kind === KIND_MAP ? (child ?? { name: "struct" }) : undefined, this);
    const type = fields !== undefined && Object.hasOwn(fields, key) ? fields[key] : child;
    return new Place(at, type?.nesting.kind === kind ? type : undefined, this);
  }

  /** The stores under a key that a reader sees. Notes beside a row, and what is left of a removed row or element, are not among them. */
  stores(map: MapStore | undefined, key: string): Store[] {
    const live: Store[] = [];
    for (let store = map?.children.get(key); store !== undefined; store = store.sibling)
      if (isAlive(store) && (!this.isTable || store.kind === KIND_MVREGISTER || store.kind === KIND_MAP))
        live.push(store);
    const exists = this.isTable ? hasRow(live) : !this.isList || ofKind(live, KIND_LWW) !== undefined;
    return exists ? live : [];
  }
}

export function ofKind(stores: readonly Store[], kind: number): Store | undefined {
  return stores.find((store) => store.kind === kind);
}

export function hasRow(stores: readonly Store[]): boolean {
  return rowIn(ofKind(stores, KIND_MVREGISTER)) !== undefined;
}

export function rowIn(register: Store | undefined): StoredRow | undefined {
  return register && mergedRow(liveDots(register as RegisterStore));
}
