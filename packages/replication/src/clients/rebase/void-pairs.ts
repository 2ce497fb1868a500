// Chooses the undos that a rebase omits together with their steps. A step is the writes that an undo takes back.
import type { Dot, Rebaser } from "@coppice/crdt";
import type { RunEvent } from "../../core/events/run-parts.ts";
import { writeNumber } from "../common/write-ids.ts";
import type { RebaseRequest } from "./rebase-request.ts";
import { affectedBy, undonePairs } from "./undone-pairs.ts";
import type { WriteNote } from "./write-note.ts";

/** What a rebase knows before it takes the first write. */
export interface VoidPairsEnvironment {
  readonly request: RebaseRequest;
  readonly rebaser: Rebaser<unknown> | undefined;
  /** See `Rebase`. */
  readonly lacksEarlier: boolean;
  /** The event of the base that holds a write. */
  readonly find: (event: Dot) => Dot | undefined;
  readonly noteOf: (event: Dot) => WriteNote | undefined;
  /** Whether a rebase that this device has forgotten has omitted a write. */
  readonly wasOmitted: (event: Dot) => boolean;
}

export class VoidPairs {
  /** The undos of which the base has a trace, and whose parts in other groups are void with them. */
  readonly traced: RunEvent[] = [];
  readonly #environment: VoidPairsEnvironment;
  readonly #events: readonly RunEvent[];
  /** The void events, each with the write whose outcome it shares. */
  readonly #voided: Map<RunEvent, Dot | undefined>;
  /** The numbers of those whose whole transaction is void. The others are void only in this group. */
  readonly #everywhere = new Set<number>();
  #affected: Set<RunEvent> | undefined;

  constructor(environment: VoidPairsEnvironment, events: readonly RunEvent[]) {
    this.#environment = environment;
    this.#events = events;
    this.#voided = undonePairs<RunEvent>(events, {
      keysOf: this.#keysOf,
      mayPair: (undo) => this.#needsPair(undo) && this.#pairTransactions(undo),
      undoes: (event) => environment.noteOf(event)?.undoes,
      isOmitted: this.#isOmitted,
      mayOmit: this.#mayOmit,
    });
    for (const undo of events) this.#followTrace(undo);
  }

  /** What to note of an event, if it is void. */
  omissionOf(event: RunEvent): WriteNote | undefined {
    if (!this.#voided.has(event)) return undefined;
    return { omit: "void", shares: this.#voided.get(event), isNeedless: !this.#everywhere.has(writeNumber(event)) };
  }

  readonly #keysOf = (event: RunEvent): string[] => this.#environment.rebaser?.keysOf?.(event.delta, event) ?? [];

  readonly #isOmitted = (event: Dot): boolean => {
    const { request, noteOf } = this.#environment;
    return request.refusalOf?.(event) !== undefined || noteOf(event)?.omit !== undefined;
  };

  readonly #mayOmit = (event: RunEvent): boolean => {
    const { request, find } = this.#environment;
    return !find(event) && request.isUnsent(event) && !request.isExcluded(event);
  };

  /** Whether an event may not count, or may follow one that does not. */
  readonly #isDoubtful = (event: RunEvent): boolean => {
    const { request, lacksEarlier, find, wasOmitted } = this.#environment;
    // A tab, which gives no `mirrors`, lacks the events that its leader has omitted.
    if (!request.mirrors || lacksEarlier || this.#isOmitted(event)) return true;
    return !find(event) && (!this.#mayOmit(event) || wasOmitted(event));
  };

  /**
   * An undo whose copy is exact is copied like any other write.
   *
   * Example: the undo of +5 is -5 on any state. The undo of a new title writes the former title, which the server may have refused.
   */
  #needsPair(undo: RunEvent): boolean {
    const { rebaser, noteOf } = this.#environment;
    const undoes = noteOf(undo)?.undoes ?? [];
    const isRedo = undoes.some((undone) => noteOf(undone)?.undoes);
    if (!isRedo && undoes.length === 1 && rebaser?.onlyAdds?.(undo.delta, undo)) return false;
    // A refusal between the two would give the undo another actor, which cannot hide an entry of a log.
    const isAdjacent = undoes.every((undone) => writeNumber(undone) + 1 === writeNumber(undo));
    if (!isAdjacent && !rebaser?.isRepeatable(undo.delta, undo)) return true;
    this.#affected ??= affectedBy(this.#events, this.#isDoubtful, this.#keysOf);
    return this.#affected.has(undo);
  }

  /**
   * If an undo and its step both span groups, they are void in all of them or in none. Returns false for none.
   *
   * Example: after a refused update, a row is moved from group A to group B, and the move is undone. The rebase of A omits both
   * parts in B, too.
   */
  #pairTransactions(undo: RunEvent): boolean {
    const { request, noteOf } = this.#environment;
    const note = noteOf(undo) as WriteNote;
    const step = note.parts && note.undoes?.find((undone) => noteOf(undone)?.parts);
    if (step === undefined) return true;
    if (request.mirrors?.(note, noteOf(step) as WriteNote) !== true) return false;
    this.#everywhere.add(writeNumber(undo)).add(writeNumber(step));
    return true;
  }

  /**
   * An undo that the base has without its step is a trace: an earlier rebase has omitted both.
   *
   * Example: a device is restored from a backup that has an insertion and its undo. Sending only the insertion would bring it back.
   */
  #followTrace(undo: RunEvent): void {
    const { request, find, noteOf } = this.#environment;
    const note = noteOf(undo);
    if (!note?.undoes || !find(undo) || note.undoes.some((step) => find(step))) return;
    const numbers = note.undoes.map(writeNumber);
    for (const event of this.#events.filter((each) => numbers.includes(writeNumber(each)) && !find(each))) {
      const step = noteOf(event);
      this.#voided.set(event, step?.undoes?.at(-1));
      if (!step?.parts || request.mirrors?.(note, step) !== true) continue;
      this.#everywhere.add(writeNumber(event));
      this.traced.push(undo);
    }
  }
}
