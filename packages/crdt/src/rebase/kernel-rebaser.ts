// Rebases the events of the built-in types, operation by operation.
import type { Actor } from "../actor.ts";
import { Reader } from "../codec.ts";
import { Cursor, writeKey } from "../kernel/cursor.ts";
import { DeltaReader, Operations, PLAIN, type Path } from "../kernel/delta-reader.ts";
import { OP_CHILD, OP_CLEAR, OP_DELETE } from "../kernel/delta.ts";
import {
  KIND_MVREGISTER,
  KIND_PNCOUNTER,
  KIND_TWOPSET,
  SHAPE_COUNTER,
  SHAPE_LOG,
  SHAPE_MAP,
  SHAPE_REGISTER,
  shapeOf,
} from "../kernel/kinds.ts";
import { reveal } from "../kernel/register.ts";
import type { Cancels } from "../kernel/removal.ts";
import { kernelRules } from "../kernel/rules.ts";
import type { KernelState } from "../kernel/state.ts";
import { type MapStore, type Store, inChain, isChainAlive } from "../kernel/store.ts";
import type { Dot } from "../dotted-version-vector.ts";
import type { AnyCrdtType, Stamp, Transaction } from "../type.ts";
import { STAMP } from "../types/schema-stamp.ts";
import type {
  Decoded,
  KernelOmissions,
  Operation,
  RewriteOperations,
  RewriteOptions,
} from "../kernel/rebased-operation.ts";
import { type MapWrite, intermediatesAmong } from "./intermediate-values.ts";
import { nameOf, outdatedAmong } from "./outdated.ts";
import { namedBy, placeOf, rewriteRemoval, rewriteWrite } from "./overwrites.ts";
import type {
  RebaseContext,
  Rebaser,
  RecoveredEvent,
  Removal,
  OmissionFacts,
  Omissions,
  Trace,
  WrittenEvent,
} from "./rebaser.ts";
import { ROOT, remainsOf } from "./remains.ts";

const kernelRebasers = new WeakMap<AnyCrdtType, Rebaser<unknown>>();

/** Undefined for a type that a program has derived under another name. */
export function kernelRebaserOf(type: AnyCrdtType): Rebaser<unknown> | undefined {
  if (!kernelRules.has(type.name)) return undefined;
  if (!kernelRebasers.has(type)) kernelRebasers.set(type, new KernelRebaser(type));
  return kernelRebasers.get(type);
}

class KernelRebaser implements Rebaser<KernelState> {
  readonly #name: string;
  readonly #root: Store;

  constructor(type: AnyCrdtType) {
    this.#name = type.name;
    this.#root = (type.create() as KernelState).root;
  }

  isRepeatable(delta: Uint8Array, at: Stamp): boolean {
    const { length, kinds, keys, paths } = this.#read(delta, at).operations;
    for (let index = 0; index < length; index++) {
      const kind = (kinds[index] as number) < 0 ? this.#root.kind : (kinds[index] as number);
      if (shapeOf(kind) === SHAPE_COUNTER || shapeOf(kind) === SHAPE_LOG) return false;
      // Rows and schema stamps merge their concurrent writes. An `mvRegister` would show the value twice.
      const isRow = this.#name === "rowmap" && paths[index]?.keys.length === 0;
      if (kind === KIND_MVREGISTER && !isRow && keys[index] !== STAMP) return false;
    }
    return true;
  }

  onlyAdds(delta: Uint8Array, at: Stamp): boolean {
    const { length, kinds } = this.#read(delta, at).operations;
    return kinds.slice(0, length).every((kind) => (kind < 0 ? this.#root.kind : kind) === KIND_PNCOUNTER);
  }

  removes(delta: Uint8Array, at: Stamp): boolean {
    return this.#read(delta, at).operations.kinds.some((kind) => kind < 0);
  }

  keysOf(delta: Uint8Array, at: Stamp): string[] {
    if (this.#root.shape !== SHAPE_MAP) return [];
    const { keys, paths } = this.#read(delta, at).operations;
    const named = keys.map((key, index) => paths[index]?.keys[0] ?? key);
    return [...new Set(named)].filter((key) => key !== "" && key !== STAMP);
  }

  placesOf(delta: Uint8Array, at: Stamp): [string[], boolean?][] {
    const { keys, kinds, paths, values, details } = this.#read(delta, at).operations;
    const rowPlaces = kernelRules.get(this.#name)?.rowPlaces;
    return keys.flatMap((key, index): [string[], boolean?][] => {
      const [kind, path] = [kinds[index] as number, [...(paths[index] as Path).keys]];
      // See `Reverting.leaveEvent`.
      if (
        key === STAMP ||
        (key === "" && path.length === 1 && this.#name === "rowmap" && details[index]?.code === OP_DELETE)
      )
        return [];
      if (kind >= 0 || details[index]?.code === OP_DELETE) path.push(key);
      const shape = shapeOf(kind < 0 ? this.#root.kind : kind);
      const fields = kind === KIND_MVREGISTER ? rowPlaces?.(path, reveal(values[index]), at.time) : undefined;
      return fields ?? [[path, shape === SHAPE_COUNTER || shape === SHAPE_LOG]];
    });
  }

  targetsOf(delta: Uint8Array, at: Stamp): [Dot, string[]][] {
    const { operations, actors } = this.#read(delta, at);
    return operations.keys.flatMap((key, index) => {
      const [details, path] = [operations.details[index] ?? PLAIN, operations.paths[index] as Path];
      const place = placeOf({ path, key, details });
      const [named, kind] = [namedBy({ details, actors }), operations.kinds[index] as number];
      // A write to a register replaces its actor's former one without naming it.
      if (shapeOf(kind < 0 ? this.#root.kind : kind) === SHAPE_REGISTER) named.set(at.actor, at.seq - 1);
      return Array.from(named, ([actor, seq]): [Dot, string[]] => [{ actor, seq }, place]);
    });
  }

  removalsOf(delta: Uint8Array, at: Stamp): Removal[] {
    const { operations, actors } = this.#read(delta, at);
    const rowsOf = (cancels: readonly Cancels[]): Dot[] =>
      cancels.flatMap(({ rows, children }) => [
        ...rows.map(({ actor, last }) => ({ actor: actors[actor] as Actor, seq: last })),
        ...[...children.values()].flatMap(rowsOf),
      ]);
    return operations.keys.flatMap((key, index) => {
      if ((operations.kinds[index] as number) >= 0) return [];
      const [details, path] = [operations.details[index] ?? PLAIN, operations.paths[index] as Path];
      if (details.code !== OP_DELETE && details.code !== OP_CLEAR) return [];
      return { path: placeOf({ path, key, details }), counted: details.cancels.flatMap(([, each]) => rowsOf(each)) };
    });
  }

  traceOf(state: KernelState): Trace | undefined {
    return kernelRules.get(this.#name)?.traceOf?.(state);
  }

  writeNoOp(state: KernelState, transaction: Transaction): void {
    const { root } = state;
    const { delta } = transaction;
    if (root.shape === SHAPE_COUNTER) kernelRules.get(this.#name)?.add?.(new Cursor(state, transaction, root.kind), 0);
    if (root.shape !== SHAPE_MAP) return;
    // Clears a child without having observed anything. Subscribers are given its key, so that is one which they know.
    const [key] = root.children.keys();
    if (key !== undefined) {
      delta.byte(OP_CHILD + KIND_TWOPSET);
      writeKey(delta, key);
    }
    delta.raw(Uint8Array.of(OP_CLEAR, 0, 0));
  }

  intermediates(events: readonly WrittenEvent[], isKept: (event: WrittenEvent) => boolean): Map<number, Uint8Array> {
    const describe = (event: WrittenEvent): MapWrite => {
      const { keys, kinds, paths } = this.#read(event.delta, event).operations;
      const named = keys.map((key, index) => paths[index]?.keys[0] ?? key);
      const onlyAssigns = kinds.every(
        (kind, index) => kind >= 0 && shapeOf(kind) === SHAPE_REGISTER && paths[index]?.keys.length === 0,
      );
      const places = onlyAssigns && !isKept(event) ? this.placesOf(event.delta, event) : undefined;
      return { event, keys: named.includes("") ? [] : named, assigns: places && JSON.stringify([keys, kinds, places]) };
    };
    const hasRows = this.#name === "rowmap";
    return intermediatesAmong(hasRows || this.#name === "lwwmap" ? events.map(describe) : [], hasRows);
  }

  omissions(facts: OmissionFacts, open = (event: WrittenEvent) => event): Omissions | undefined {
    return kernelRules.get(this.#name)?.omissions?.(facts, (event) => {
      const plain = open(event);
      return this.#read(plain.delta, plain);
    });
  }

  rewrite(
    state: KernelState,
    delta: Uint8Array,
    at: Stamp,
    transaction: Transaction,
    context: RebaseContext<KernelState>,
  ): boolean {
    const decoded = this.#read(delta, at);
    const rewrite: RewriteOperations = (event, more) =>
      this.#rewrite(state, event, transaction, { ...context, ...more });
    return (
      (context.omissions as KernelOmissions | undefined)?.rewrite(decoded, rewrite, context.intent) ?? rewrite(decoded)
    );
  }

  outdated(
    state: KernelState,
    events: readonly WrittenEvent[],
    context: RebaseContext<KernelState>,
    safeFrom: number,
  ): Set<string>[] {
    const all = events.map((event) => this.#operations(state, this.#read(event.delta, event), undefined, context));
    return outdatedAmong(all, safeFrom, this.#name);
  }

  removeAgain(
    state: KernelState,
    keys: Set<string> | undefined,
    transaction: Transaction,
    context: RebaseContext<KernelState>,
  ): boolean {
    const operations = new Operations();
    const add = (path: Path, key: string, map: Store | undefined, former: Store | undefined): void => {
      const [first, twin] = [map, former].map((each) => (each as MapStore | undefined)?.children.get(key));
      const stays = isChainAlive(twin);
      // A key that stays loses the parts that were removed. To name it would make a further rebase remove it.
      if (!stays || (first?.shape !== SHAPE_MAP && !first?.sibling))
        operations.add(path, key, -1, undefined, { ...PLAIN, code: OP_DELETE });
      for (let store = stays ? first : undefined; store; store = store.sibling) {
        const inner = { keys: [...path.keys, key], kinds: [...path.kinds, store.kind] };
        for (const name of store.shape === SHAPE_MAP ? store.children.keys() : [])
          add(inner, name, store, inChain(twin, store.kind));
      }
    };
    for (const key of keys ?? (state.root as Partial<MapStore>).children?.keys() ?? [])
      add(ROOT, key, state.root, context.former.root);
    const at = { actor: transaction.actor, seq: 0, time: Infinity };
    return this.#rewrite(state, { ...at, operations, actors: [] }, transaction, context);
  }

  remains(former: KernelState, node: string, now: number): RecoveredEvent<KernelState>[] | undefined {
    return remainsOf(former, node, now, kernelRules.get(this.#name)?.completeRemains)?.map((at) => ({
      ...at,
      rewrite: (state, ...rest) => this.#rewrite(state, { ...at, actors: [] }, ...rest),
    }));
  }

  #rewrite(
    state: KernelState,
    event: Decoded,
    transaction: Transaction,
    context: RebaseContext<KernelState> & RewriteOptions,
  ): boolean {
    const rewrite = kernelRules.get(this.#name)?.rewriter?.() ?? rewritePlain;
    return this.#operations(state, event, transaction, context).every(
      (operation) =>
        context.only?.(operation) === false || context.outdated?.has(nameOf(operation)) || rewrite(operation),
    );
  }

  #operations(
    state: KernelState,
    { operations, actors, ...at }: Decoded,
    transaction: Transaction | undefined,
    context: RebaseContext<KernelState>,
  ): Operation[] {
    const roots = [
      new Cursor(state, transaction, this.#root.kind),
      new Cursor(context.former, undefined, this.#root.kind),
    ];
    return operations.keys.map((key, index) => {
      const [kind, path] = [operations.kinds[index] as number, operations.paths[index] as Path];
      const [cursor, former] = roots.map((root) => cursorAt(root, path, key, kind));
      return {
        cursor: cursor as Cursor,
        former: former as Cursor,
        path,
        key,
        value: operations.values[index],
        details: operations.details[index] ?? PLAIN,
        actors,
        at,
        context,
      };
    });
  }

  #read(delta: Uint8Array, at: Stamp): Decoded {
    const [reader, operations] = [new DeltaReader(new Reader(delta), at, this.#root), new Operations()];
    // An encrypted checkpoint may have no change.
    if (delta.length > 0) reader.read(operations);
    return { actor: at.actor, seq: at.seq, time: at.time, operations, actors: reader.actors };
  }
}

function rewritePlain(operation: Operation): boolean {
  if (shapeOf(operation.cursor.kind) === SHAPE_MAP) return rewriteRemoval(operation);
  rewriteWrite(operation, reveal(operation.value));
  return true;
}

/** A negative kind stands for the store at the end of the path. */
function cursorAt(root: Cursor, { keys, kinds }: Path, key: string, kind: number): Cursor {
  const map = keys.reduce((cursor, name, level) => cursor.child(name, kinds[level] as number), root);
  return kind < 0 ? map : map.child(key, kind);
}
