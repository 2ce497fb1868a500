// Applies events to an excerpt of a state, to show what they would change before they are accepted.
import type { Actor } from "../actor.ts";
import { Reader } from "../codec.ts";
import { Applying } from "../kernel/apply.ts";
import { OP_CLEAR, OP_DELETE } from "../kernel/delta.ts";
import { DeltaReader, type Details, Operations, type Path, WRITE } from "../kernel/delta-reader.ts";
import type { AnyNestableType } from "../kernel/kernel-type.ts";
import { KIND_MVREGISTER, SHAPE_MAP } from "../kernel/kinds.ts";
import { liveDots } from "../kernel/register.ts";
import { KernelState } from "../kernel/state.ts";
import { type MapStore, type RegisterDot, type RegisterStore, inChain, isChainAlive } from "../kernel/store.ts";
import type { Stamp } from "../type.ts";
import { type RowMapView, mergedRow } from "../types/row-map.ts";
import { isEqualValue } from "../value-equality.ts";
import { readEntry } from "./entry.ts";
import { Excerpt } from "./excerpt.ts";
import { ExcerptView } from "./excerpt-view.ts";
import { type Target, completeRemoval, completeWrite, hasWrite, mapAtPath, registerAt } from "./intent.ts";
import { findMisfit } from "./misfit.ts";
import { Twins } from "./twins.ts";
import { type ActorMapping, copyChain, copyContent } from "../kernel/store-copy.ts";

/**
 * How a trial reads a group.
 *
 * @internal For the other packages of this project.
 */
export interface TrialSubject {
  readonly type: AnyNestableType;
  /** Whether each key of a map is read by itself. Otherwise the whole value is read, under the key `""`. */
  readonly isKeyed: boolean;
  /** The version of a table's schema. Default 1. */
  readonly version?: number | undefined;
}

/** @internal For the other packages of this project. */
export interface TrialOutcome {
  /** The keys that the event names. */
  readonly keys: readonly string[];
  /** If concurrent writes compete with the event, a key occurs twice: as the writer meant it, and as it is merged. */
  readonly changes: readonly { readonly key: string; readonly before: unknown; readonly after: unknown }[];
  /** Why the changes do not show all that the event does. The trial cannot continue after such an event. */
  readonly misfit?: string;
  /** Whether the event only assigns values to keys or to the root, so that its meaning depends on no earlier event. */
  readonly isAssignment: boolean;
}

const WHOLE: readonly string[] = [""];
const same: ActorMapping = (actor) => actor;

const twinsOf = new WeakMap<TrialSubject, Twins>();

/**
 * The original state, and what its readers keep, never hold an event of a trial. An event costs its own size, and a flat copy of
 * each object or array above what it changes. The state may change during a trial only by the events that it has tried.
 *
 * @internal For the other packages of this project.
 */
export class Trial {
  readonly #subject: TrialSubject;
  readonly #original: KernelState;
  readonly #known: (actor: Actor) => number;
  readonly #excerpt: Excerpt;
  readonly #copy: KernelState;
  readonly #view: ExcerptView;
  readonly #operations = new Operations();
  readonly #isRows: boolean;
  /** Has one row while that is read. A view is faster than the value of a map with one key. */
  readonly #rows: { readonly map: MapStore; readonly view: RowMapView<unknown> } | undefined;
  /** The values of the keys that the events have named, after the last one. */
  readonly #values = new Map<string, unknown>();

  /**
   * @param subject trials reuse each other's reads if it is the same object
   * @param known returns how many events of an actor the state holds
   */
  constructor(subject: TrialSubject, state: unknown, known: (actor: Actor) => number) {
    const { type, isKeyed } = subject;
    this.#subject = subject;
    this.#original = state as KernelState;
    this.#known = known;
    this.#excerpt = new Excerpt(this.#original);
    this.#copy = this.#excerpt.state;
    const twins = twinsOf.get(subject) ?? new Twins();
    twinsOf.set(subject, twins);
    this.#view = new ExcerptView(this.#excerpt, twins);
    this.#isRows = type.name === "rowmap";
    const one = isKeyed && this.#isRows ? new KernelState(type.nesting.kind) : undefined;
    this.#rows = one && { map: one.root as MapStore, view: type.view(one) as RowMapView<unknown> };
  }

  /**
   * Applies the next event. Throws `CrdtError` `MALFORMED`.
   *
   * @param isIntentOnly whether to return only what the writer meant, for an event that follows refused ones
   */
  apply(delta: Uint8Array, at: Stamp, isIntentOnly: boolean): TrialOutcome {
    const [operations, copy] = [this.#operations, this.#copy];
    const reader = new DeltaReader(new Reader(delta), at, copy.root);
    operations.clear();
    reader.read(operations);
    const actors = reader.actors.map((actor) => copy.actors.intern(actor));
    this.#excerpt.take(operations);
    this.#view.eventBytes = delta.length;
    const { keys, targets, isAssignment, misfit } = this.#survey(reader.actors, at);
    if (misfit !== undefined) return { keys, changes: [], misfit, isAssignment };
    const before = keys.map((key) => this.get(key));
    const own = actors[0] as number;
    const formerRows = this.#isRows ? targets.map((target) => this.#formerWrites(target)) : [];
    new Applying(copy, operations, at, actors).run();
    // Reading `before` has shown the named keys, which are outdated again.
    this.#excerpt.take(operations);
    const isContested = isIntentOnly || targets.some((target) => this.#isContested(target, own, at.seq));
    const meant = isContested ? this.#meant(keys, targets, formerRows, own, at) : undefined;
    const changes: TrialOutcome["changes"][number][] = [];
    for (const [index, key] of keys.entries()) {
      const [former, merged] = [before[index], this.#read(copy, key)];
      this.#values.set(key, merged);
      const after = meant === undefined ? merged : this.#read(meant, key);
      if (former !== undefined || after !== undefined) changes.push({ key, before: former, after });
      if (after === undefined && this.#hidesFields(key))
        return { keys, changes, misfit: `the row ${JSON.stringify(key)} does not exist`, isAssignment };
      if (meant !== undefined && !isIntentOnly && !isEqualValue(merged, after) && !isEqualValue(merged, former))
        changes.push({ key, before: former, after: merged });
    }
    return { keys, changes, isAssignment };
  }

  /** The value of a key of a map after the events so far. */
  get(key: string): unknown {
    return this.#values.has(key) ? this.#values.get(key) : this.#read(this.#copy, key);
  }

  /** The keys of a map that may have a value after the events so far. */
  *keys(): Generator<string> {
    for (const key of (this.#original.root as MapStore).children.keys()) if (!this.#values.has(key)) yield key;
    yield* this.#values.keys();
  }

  /** Finds what the operations name, and takes what a `clear` of the root needs. */
  #survey(
    actors: readonly Actor[],
    at: Stamp,
  ): { keys: readonly string[]; targets: Target[]; isAssignment: boolean; misfit: string | undefined } {
    const operations = this.#operations;
    const { type, isKeyed, version = 1 } = this.#subject;
    const named: string[] = [];
    const targets: Target[] = [];
    let isAssignment = true;
    let misfit: string | undefined;
    for (let index = 0; index < operations.length; index++) {
      const [path, key] = [operations.paths[index] as Path, operations.keys[index] as string];
      const [kind, details] = [operations.kinds[index] as number, operations.details[index]];
      misfit ??= findMisfit(type, operations, index, version) ?? (details && this.#findUnknown(details, actors, at));
      const isWrite = details === undefined || details.code === WRITE;
      const isRemoval = kind < 0 && this.#copy.root.shape === SHAPE_MAP;
      const isClear = isRemoval && details?.code === OP_CLEAR;
      isAssignment &&= isWrite && path.keys.length === 0;
      const clearsRoot = isClear && path.keys.length === 0;
      if (isKeyed && !clearsRoot) named.push(path.keys[0] ?? key);
      if (clearsRoot) this.#takeForClear();
      if (isWrite) targets.push({ path, key, kind: kind < 0 ? type.nesting.kind : kind });
      else if (isRemoval && details.code === OP_DELETE) targets.push({ path, key, kind });
      for (const cleared of isClear ? this.#cleared(path, details, actors) : []) {
        targets.push({ path, key: cleared, kind });
        if (!isKeyed || !clearsRoot) continue;
        named.push(cleared);
        this.#excerpt.takeKey(cleared);
      }
    }
    const keys = !isKeyed ? WHOLE : named.length === 1 ? named : [...new Set(named)];
    return { keys, targets, isAssignment, misfit };
  }

  /** A `clear` relinks every chain of the copy, also where it removes nothing. So no partial map may show one of them. */
  #takeForClear(): void {
    if (!this.#subject.isKeyed) return this.#excerpt.takeAll();
    for (const key of (this.#copy.root as MapStore).children.keys()) this.#excerpt.takeKey(key);
  }

  /** An event that replaces writes which have not arrived here would have an effect on other members only. */
  #findUnknown({ actors: indexes, seqs, cancels }: Details, actors: readonly Actor[], at: Stamp): string | undefined {
    const isUnknown = (index: number, seq: number): boolean =>
      seq > (actors[index] === at.actor ? at.seq : this.#known(actors[index] as Actor));
    const cancelsUnknown = (list: Details["cancels"][number][1]): boolean =>
      list.some(
        ({ rows, children }) =>
          rows.some(({ actor, last }) => isUnknown(actor, last)) || [...children.values()].some(cancelsUnknown),
      );
    const hasUnknown =
      indexes.some((actor, index) => isUnknown(actor, seqs[index] as number)) ||
      cancels.some(([, list]) => cancelsUnknown(list));
    return hasUnknown ? "the write replaces others that the server does not have" : undefined;
  }

  /** The keys of a map in which a `clear` has seen something. */
  #cleared(path: Path, details: Details, actors: readonly Actor[]): string[] {
    const seen = new Map(details.actors.map((actor, index) => [actors[actor], details.seqs[index] as number]));
    const keysIn = (state: KernelState): string[] => {
      const isSeen = (actor: number, seq: number): boolean => seq <= (seen.get(state.actors.name(actor)) ?? 0);
      const children = mapAtPath(state.root, path)?.children ?? [];
      return [...children].flatMap(([key, child]) => (hasWrite(child, isSeen) ? key : []));
    };
    const uncopied = this.#subject.isKeyed && path.keys.length === 0 ? keysIn(this.#original) : [];
    return [...keysIn(this.#copy), ...uncopied, ...details.cancels.map(([key]) => key)];
  }

  /** @param state the copy, or what {@link #meant} has made of it */
  #read(state: KernelState, key: string): unknown {
    const { type, isKeyed } = this.#subject;
    if (!isKeyed) return type.value(Object.assign(this.#newState(), { root: this.#view.root(state) }));
    const first = this.#view.chain(state, key);
    if (this.#rows === undefined || first === undefined) return readEntry(type, key, first);
    const { map, view } = this.#rows;
    map.put(key, first);
    const row = view.get(key);
    map.children.delete(key);
    return row;
  }

  /** An empty state with the actors of the copy. */
  #newState(): KernelState {
    const { root, actors } = this.#copy;
    return Object.assign(new KernelState(root.kind), { actors });
  }

  /** The writes of a row before the event. */
  #formerWrites(target: Target): readonly RegisterDot[] {
    const isRow = target.kind === KIND_MVREGISTER && target.path.keys.length === 0;
    const register = isRow ? registerAt(this.#copy.root, target) : undefined;
    return register === undefined ? [] : liveDots(register);
  }

  #isContested(target: Target, own: number, seq: number): boolean {
    const { root } = this.#copy;
    if (target.kind >= 0) return registerAt(root, target)?.more !== undefined;
    const first = mapAtPath(root, target.path)?.children.get(target.key);
    return hasWrite(first, (actor, other) => actor !== own || other !== seq);
  }

  #meant(
    keys: readonly string[],
    targets: readonly Target[],
    formerRows: readonly (readonly RegisterDot[])[],
    own: number,
    at: Stamp,
  ): KernelState {
    const copy = this.#copy;
    const meant = this.#newState();
    if (!this.#subject.isKeyed) copyContent(copy.root, meant.root, same);
    for (const key of this.#subject.isKeyed ? keys : []) {
      const [map, first] = [meant.root as MapStore, (copy.root as MapStore).children.get(key)];
      if (first !== undefined) map.put(key, copyChain(first, map, same));
    }
    for (const [index, target] of targets.entries()) {
      const register: RegisterStore | undefined = target.kind < 0 ? undefined : registerAt(meant.root, target);
      if (register !== undefined) completeWrite(register, own, at, mergedRow(formerRows[index] ?? []));
      else if (target.kind < 0) completeRemoval(meant, target, own, at.seq);
    }
    return meant;
  }

  /** Whether the event has changed merged fields of a missing row. They would appear with the next user's insertion. */
  #hidesFields(key: string): boolean {
    if (this.#rows === undefined) return false;
    const fields = inChain(this.#view.chain(this.#copy, key), this.#copy.root.kind);
    const { length, paths, kinds } = this.#operations;
    if (fields === undefined || !isChainAlive(fields)) return false;
    return paths.some((path, index) => index < length && path.keys[0] === key && (kinds[index] as number) >= 0);
  }
}
