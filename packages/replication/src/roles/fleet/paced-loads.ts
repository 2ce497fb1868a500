// Decodes large groups in the order of their arrival, and leaves time for other requests between them.
import { nextTurn } from "@coppice/storage/basics";
import type { Load } from "../../core/lifecycle/load-admission.ts";
import type { FleetEnvironment } from "./environment.ts";

/** A group up to this size does not queue. */
const SMALL_BYTES = 16 * 1024;
/** Beyond this, loads begin without a pause. That slows the rounds, and so bounds what they read ahead. */
const QUEUED_BYTES_MAX = 128 * 1024 * 1024;
const SLICE_MS = 20;
const PAUSE_MS = 2;
/** Node.js accepts one connection in a turn, so a pause also lasts this many turns, which cost an idle server nothing. */
const PAUSE_TURNS = 64;
const PAUSE_MS_MAX = 250;

export class PacedLoads {
  readonly #admit: (load: Load) => void;
  readonly #environment: Pick<FleetEnvironment, "limits" | "ended">;
  readonly #queue = new Set<Load>();
  #bytes = 0;
  /** The last load with several steps that has begun. If all made their first step at once, all would end late. */
  #stepping: Load | undefined;
  /** The time that loads have taken since the last pause. */
  #spentMs = 0;
  #isPausing = false;

  /** @param admit runs a load once the heap has room */
  constructor(admit: (load: Load) => void, environment: Pick<FleetEnvironment, "limits" | "ended">) {
    this.#admit = admit;
    this.#environment = environment;
  }

  admit(load: Load): void {
    if (load.bytes <= SMALL_BYTES) return this.#admit(load);
    this.#queue.add(load);
    this.#bytes += load.bytes;
    this.#advance();
  }

  #advance(): void {
    const { limits, ended } = this.#environment;
    if (ended.aborted) return this.#queue.clear();
    for (const load of this.#queue) {
      const hasSteps = load.bytes > limits.stepBytesMax;
      const mustWait = this.#spentMs >= SLICE_MS || (hasSteps && this.#stepping !== undefined);
      if (!mustWait || this.#bytes > QUEUED_BYTES_MAX) this.#begin(load, hasSteps);
    }
    if (this.#isPausing || (this.#spentMs === 0 && this.#stepping === undefined)) return;
    this.#isPausing = true;
    setTimeout(() => void this.#endPause(), PAUSE_MS);
  }

  #begin(load: Load, hasSteps: boolean): void {
    const startedAt = performance.now();
    this.#queue.delete(load);
    this.#bytes -= load.bytes;
    const run = (): void => {
      load.run();
      if (hasSteps && load.isWanted()) this.#stepping = load;
    };
    this.#admit({ ...load, run });
    this.#spentMs += performance.now() - startedAt;
  }

  async #endPause(): Promise<void> {
    const hasEnded = this.#stepping?.isWanted() === false;
    const endAt = performance.now() + PAUSE_MS_MAX;
    if (hasEnded) [this.#stepping, this.#spentMs] = [undefined, SLICE_MS];
    if (this.#spentMs >= SLICE_MS)
      for (let turn = 0; turn < PAUSE_TURNS && performance.now() < endAt; turn++) await nextTurn();
    [this.#isPausing, this.#spentMs] = [false, 0];
    this.#advance();
  }
}
