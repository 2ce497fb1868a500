// Notices when a server's rounds or commits make no progress, whether they fail or hang.

type Work = "rounds" | "commits";

/** Ticks are counted instead of time, so that a process that was itself frozen or busy does not blame the database. */
const TICK_MS = 1000;
const TICKS_MAX = 5;
/** A late tick counts less. If an overloaded server disconnected its users, they would overload the next one. */
const LATE_MS = 200;
const LATE_WEIGHT = 0.2;

export class Health {
  /** Why this server should have no users; undefined while it works. */
  stall: string | undefined;
  /** The ticks since each unfinished kind of work has last made progress. */
  readonly #ticks = new Map<Work, number>();
  readonly #ended: AbortSignal;
  readonly #changed: () => void;
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(ended: AbortSignal, changed: () => void) {
    this.#ended = ended;
    this.#changed = changed;
    ended.addEventListener("abort", () => clearTimeout(this.#timer));
  }

  begin(work: Work): void {
    if (!this.#ticks.has(work)) this.#ticks.set(work, 0);
    this.#schedule();
  }

  progress(work: Work): void {
    if (this.#ticks.has(work)) this.#ticks.set(work, 0);
  }

  succeed(work: Work): void {
    this.#ticks.delete(work);
    if (this.stall !== undefined) this.#judge();
  }

  #schedule(): void {
    if (this.#ticks.size === 0 || this.#ended.aborted || this.#timer !== undefined) return;
    const lateAt = performance.now() + TICK_MS + LATE_MS;
    this.#timer = setTimeout(() => this.#tick(performance.now() < lateAt ? 1 : LATE_WEIGHT), TICK_MS);
  }

  #tick(weight: number): void {
    this.#timer = undefined;
    for (const [work, ticks] of this.#ticks) this.#ticks.set(work, ticks + weight);
    this.#judge();
    this.#schedule();
  }

  #judge(): void {
    const [work] = [...this.#ticks].find(([, ticks]) => ticks > TICKS_MAX) ?? [];
    const hasChanged = (work === undefined) !== (this.stall === undefined);
    this.stall = work && `no ${work === "rounds" ? "read" : "commit"} has succeeded for ${TICKS_MAX} seconds`;
    if (hasChanged) this.#changed();
  }
}
