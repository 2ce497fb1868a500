// Reads parts of a map's value, at a cost that does not depend on the rest of the map.
import { Reader } from "../codec.ts";
import { applyDelta } from "../kernel/apply.ts";
import { DeltaReader, Operations, type Path } from "../kernel/delta-reader.ts";
import { OP_CLEAR } from "../kernel/delta.ts";
import type { AnyNestableType, Part } from "../kernel/kernel-type.ts";
import { KIND_BODY, KIND_MAP } from "../kernel/kinds.ts";
import type { KernelState } from "../kernel/state.ts";
import type { MapStore } from "../kernel/store.ts";
import type { AnyCrdtType, Stamp } from "../type.ts";
import { readsItsNesting } from "./on-kernel.ts";
import { isRefresh } from "./row-refresh.ts";

/** Paths with common beginnings joined. `null` ends a path, and covers all longer ones. */
type PathTree = Map<string, PathTree | null>;

type PathChange = { readonly path: readonly string[] } & ({ readonly value: unknown } | { readonly removed: true });

/**
 * The state of a built-in map, by the paths into its value.
 *
 * @internal For the other packages of this project.
 */
export class ValuePaths {
  readonly #type: AnyCrdtType;
  readonly #state: KernelState;
  readonly #root: Part;
  readonly #touched: PathTree = new Map();
  readonly #written: PathTree = new Map();

  private constructor(type: AnyCrdtType, state: KernelState, root: Part) {
    this.#type = type;
    this.#state = state;
    this.#root = root;
  }

  /** Undefined for a type whose value can only be built as a whole. */
  static of(type: AnyCrdtType, state: unknown): ValuePaths | undefined {
    const { nesting } = type as Partial<AnyNestableType>;
    if (nesting?.part === undefined || Reflect.get(type, "apply") !== applyDelta) return undefined;
    // A program may have copied a built-in type and given it another value.
    if (!readsItsNesting.has(Reflect.get(type, "value"))) return undefined;
    return new ValuePaths(type, state as KernelState, { nesting, store: (state as KernelState).root });
  }

  /** Follows a path through maps. `rest` leads further into the plain value, and `isLarge` is true if that is a collection. */
  find(path: readonly string[]): { readonly rest: readonly string[]; readonly isLarge: boolean; read(): unknown } {
    let part: Part | undefined = this.#root;
    let depth = 0;
    while (depth < path.length && part?.nesting.part !== undefined)
      part = part.nesting.part(part.store as MapStore | undefined, path[depth++] as string);
    const isLarge = part?.store !== undefined && ("children" in part.store || "entries" in part.store);
    return { rest: path.slice(depth), isLarge, read: () => part?.nesting.read(part.store) };
  }

  /** Notes the paths that an applied event can have changed. Returns false for an event on the whole map, such as `clear`. */
  touch(delta: Uint8Array, at: Stamp): boolean {
    const operations = new Operations();
    new DeltaReader(new Reader(delta), at, this.#state.root).read(operations);
    for (let index = 0; index < operations.length; index++) {
      if (isRefresh(this.#type, operations, index)) continue;
      const path = pathOf(operations, index);
      if (path.length === 0) return false;
      addPath(this.#touched, path);
      if ((operations.kinds[index] as number) >= 0) addPath(this.#written, path);
    }
    return true;
  }

  /** The current values at the touched paths. No path begins with another. */
  changes(): PathChange[] {
    return [...changesBelow(this.#root, this.#touched, [])];
  }

  /** Whether a change removes a key that the events may also have created. A reader from before them would learn its name. */
  mayBeUnseen(change: PathChange): boolean {
    let tree: PathTree | null | undefined = "removed" in change ? this.#written : undefined;
    for (const key of change.path) tree &&= tree.get(key);
    return tree !== undefined;
  }
}

/** Only the keys of maps appear in a value. Those of a set, or of the body of a list, do not. */
function pathOf(operations: Operations, index: number): readonly string[] {
  const { kinds, keys } = operations.paths[index] as Path;
  const other = kinds.findIndex((kind) => kind !== KIND_MAP);
  if (other >= 0) return keys.slice(0, kinds[other] === KIND_BODY ? other : other + 1);
  const isClear = (operations.kinds[index] as number) < 0 && operations.details[index]?.code === OP_CLEAR;
  const key = operations.keys[index] as string;
  // Removing a body turns a list or a counter into a map.
  return isClear || (keys.length > 0 && key.startsWith("$")) ? keys : [...keys, key];
}

function addPath(root: PathTree, path: readonly string[]): void {
  let tree = root;
  for (const key of path.slice(0, -1)) {
    let below = tree.get(key);
    if (below === null) return;
    if (below === undefined) tree.set(key, (below = new Map()));
    tree = below;
  }
  tree.set(path.at(-1) as string, null);
}

function* changesBelow({ nesting, store }: Part, tree: PathTree, above: readonly string[]): Generator<PathChange> {
  const map = store as MapStore | undefined;
  for (const [key, below] of tree) {
    const [path, part] = [[...above, key], nesting.part?.(map, key)];
    // The reader may hold a value of another type under this key, or lack the fields that a new struct starts with.
    const isDivisible = map?.children.get(key)?.sibling === undefined && part?.nesting.hasFixedKeys !== true;
    if (part === undefined) yield { path, removed: true };
    else if (below !== null && isDivisible && part.nesting.part !== undefined) yield* changesBelow(part, below, path);
    else yield { path, value: part.nesting.read(part.store) };
  }
}
