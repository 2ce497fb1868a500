/**
 * Keeps what readers derive from a state, such as a value, a size or an order, so that a read repeats only what has changed.
 *
 * A *source* is a container in a state, such as a map. A *derivation* makes something of a source. The first `derive` builds it,
 * and keeps it on the source. A write calls `markChanged` for its key, and for the key of each container above. The next `derive`
 * updates those keys. A source from which nothing was derived keeps nothing.
 *
 * Invariant: no `derive` runs between a mark and the change that it announces. Mark after the change where in doubt.
 */
import { LOAN_WEIGHT, Loans } from "./loans.ts";

/** A container from which something can be derived. */
export interface Source {
  /** Owned by this module. Setting it to `undefined` drops all that was derived, which is always safe. */
  kept: Kept | undefined;
  /** About how many keys it has. It bounds the changes that wait for a read. */
  readonly size: number;
}

/** Kept results are found by the identity of their derivation, so create one once for each type. */
export interface Derivation<From extends Source, Held> {
  /** Reads the whole source. It may reuse the parts of `former` that consist of the very objects that it has read. */
  build(source: From, former?: Held): Held;
  /**
   * Returns the result after changes, or `undefined` to have it built again, which is also the effect of leaving this out. It may
   * change `held`, but nothing that a reader got.
   *
   * @param changed keys that may have changed, some of them twice
   */
  update?(held: Held, source: From, changed: readonly string[]): Held | undefined;
  /** Bytes of a higher weight are not compared while nothing has changed. By default all are. */
  readonly comparedBytesMax?: number;
}

/** One result on a source. */
export interface Kept {
  readonly derivation: object;
  held: unknown;
  changed: string[] | undefined;
  loans: Loans | undefined;
  /** Above this weight, about half of `loans` may be of replaced parts. A new build drops those. */
  loansWeightMax: number;
  next: Kept | undefined;
}

/** A program may create new type objects for each call. A source keeps the results of the latest ones. */
const KEPT_MAX = 8;

/** Changed keys that may wait beyond the size of a source. */
const BACKLOG = 32;

/** The result that is being built or updated. It gets the loans of all that is read meanwhile. */
let current: Kept | undefined;

/** The result of a derivation for the source as it is now. It is the same object while no key was marked. */
export function derive<From extends Source, Held>(source: From, derivation: Derivation<From, Held>): Held {
  let kept = source.kept;
  while (kept !== undefined && kept.derivation !== derivation) kept = kept.next;
  const isIntact = kept?.loans?.areIntact(derivation.comparedBytesMax ?? Infinity) !== false;
  if (kept === undefined || !isIntact || kept.changed !== undefined) kept = renew(source, derivation, kept, isIntact);
  const { loans } = kept;
  if (current !== undefined && loans !== undefined && loans.weight > 0) (current.loans ??= new Loans()).include(loans);
  return kept.held as Held;
}

function renew<From extends Source, Held>(
  source: From,
  derivation: Derivation<From, Held>,
  former: Kept | undefined,
  isIntact: boolean,
): Kept {
  const outer = current;
  const kept = (current = former ?? newKept(derivation));
  const { changed } = kept;
  try {
    kept.changed = undefined;
    const isUpdatable = changed !== undefined && isIntact && (kept.loans?.weight ?? 0) <= kept.loansWeightMax;
    const updated = isUpdatable ? derivation.update?.(kept.held as Held, source, changed) : undefined;
    if (updated === undefined) build(kept, source, derivation);
    else kept.held = updated;
  } catch (error) {
    drop(source, kept);
    throw error;
  } finally {
    current = outer;
  }
  if (former === undefined) add(source, kept);
  return kept;
}

function newKept(derivation: object): Kept {
  return { derivation, held: undefined, changed: undefined, loans: undefined, loansWeightMax: 0, next: undefined };
}

function build<From extends Source>(kept: Kept, source: From, derivation: Derivation<From, unknown>): void {
  kept.loans = undefined;
  kept.held = derivation.build(source, kept.held);
  kept.loansWeightMax = 2 * ((kept as Kept).loans?.weight ?? 0) + LOAN_WEIGHT * (source.size + BACKLOG);
}

function add(source: Source, kept: Kept): void {
  kept.next = source.kept;
  source.kept = kept;
  let last: Kept | undefined = kept;
  for (let count = 1; count < KEPT_MAX; count++) last = last?.next;
  if (last !== undefined) last.next = undefined;
}

function drop(source: Source, kept: Kept): void {
  if (source.kept === kept) source.kept = kept.next;
  for (let at = source.kept; at !== undefined; at = at.next) if (at.next === kept) at.next = kept.next;
}

/** Tells all that was derived from a source that something under `key` may have changed. */
export function markChanged(source: Source, key: string): void {
  for (let kept = source.kept; kept !== undefined; kept = kept.next) {
    const { changed } = kept;
    if (changed === undefined) kept.changed = [key];
    else if (changed.at(-1) !== key && changed.push(key) > 2 * (source.size + BACKLOG)) {
      kept.changed = [...new Set(changed)];
      if (kept.changed.length > source.size + BACKLOG) drop(source, kept);
    }
  }
}

/** Whether what is read now becomes part of a kept result. */
export function isDeriving(): boolean {
  return current !== undefined;
}

/**
 * Within a derivation, records the dates and bytes in freshly copied plain data, and returns the data. If a caller changes one of
 * them, each result that holds it is built again.
 */
export function lend<Data>(data: Data): Data {
  if (current !== undefined && typeof data === "object") (current.loans ??= new Loans()).addAll(data);
  return data;
}

/** A program may ask for an unchanged value in a loop, so each call compares at most about this many bytes. */
const POLLED_BYTES_MAX = 65_536;

const POLLED: Derivation<Source & { read(): unknown }, unknown> = {
  build: (source) => source.read(),
  comparedBytesMax: POLLED_BYTES_MAX,
};

/**
 * Returns a function that calls `read` once, and again only after a caller has changed a date or bytes in the result.
 *
 * @internal For the other packages of this project.
 */
export function keptResult<Result>(read: () => Result): () => Result {
  const source = { kept: undefined, size: 0, read };
  return () => derive(source, POLLED) as Result;
}
