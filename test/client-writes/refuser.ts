// The server's checks, which refuse chosen writes however often they are rebased.
import { type Stamp, Trial } from "@coppice/crdt";
import { decodeGroupKey } from "@coppice/storage";
import { type Check, unixMs } from "coppice";
import { checkRows } from "coppice/collections";
import type { Case } from "./cases.ts";
import { ITEMS } from "./table.ts";

/** The pause between two writes. A rebase keeps a write's time, or corrects it to within a second, so the time names the write. */
export const WRITE_INTERVAL_MS = 4000;
export const CLOCK_AHEAD_MS = 2 * 3_600_000;

export class Refuser {
  /** The writes of whose refusal the device has heard. */
  readonly refusals = new Set<number>();
  /** The position of the write that each judged event holds. */
  readonly #writes = new Map<string, number>();
  /** The true time of the first write. Nothing is refused before it is set. */
  firstWriteAt: number | undefined;
  /** Called whenever the server judges a write of the case. */
  onJudged: (index: number, partition: string, isRefused: boolean) => void = () => {};
  readonly #case: Case;

  constructor(testCase: Case) {
    this.#case = testCase;
  }

  /** The position of the write with this wall-clock time, which may be that of a clock that is ahead. */
  writeAt(timeMs: number): number {
    const sinceMs = timeMs - (this.firstWriteAt ?? Number.NaN);
    const trueMs = sinceMs > CLOCK_AHEAD_MS / 2 ? sinceMs - CLOCK_AHEAD_MS : sinceMs;
    return Math.floor(trueMs / WRITE_INTERVAL_MS + 0.5);
  }

  /** A check's function cannot tell one deletion or undo from another, so the refusal comes from its trial, which sees the event. */
  checks(): Check[] {
    return ["p", "q"].map((partition) => {
      const refuses = (event: Stamp): boolean => this.#refuses(event, partition);
      class RefusingTrial extends Trial {
        override apply(...given: Parameters<Trial["apply"]>): ReturnType<Trial["apply"]> {
          const outcome = super.apply(...given);
          return refuses(given[1]) ? { ...outcome, misfit: "the case refuses this write" } : outcome;
        }
      }
      return { ...checkRows(ITEMS), below: [ITEMS.name, partition], Trial: RefusingTrial };
    });
  }

  /** The server also judges writes ahead of their turn, and does not send each of these refusals. */
  heard({ key, actor, seq }: { key: string; actor: string; seq: number }): void {
    const index = this.#writes.get(`${String(decodeGroupKey(key)[1])} ${actor} ${seq}`);
    if (index !== undefined) this.refusals.add(index);
  }

  #refuses({ actor, seq, time }: Stamp, partition: string): boolean {
    if (this.firstWriteAt === undefined) return false;
    const { writes, refused } = this.#case;
    const index = this.writeAt(unixMs(time));
    // Of a move and of its undo, only one part is refused. The other part must share its fate.
    const spansBoth = writes[writes[index] === "undo" ? index - 1 : index] === "move";
    const isRefused = refused.includes(index) && (!spansBoth || partition === "q");
    this.#writes.set(`${partition} ${actor} ${seq}`, index);
    this.onJudged(index, partition, isRefused);
    return isRefused;
  }
}
