import { describeError } from "../harness/command.ts";
import type { Report } from "../harness/report.ts";

/** Steps that are repeated side by side. An exception in one is a violation, and ends all of them. */
export class Loops {
  readonly #report: Report;
  readonly #isOver: () => boolean;
  readonly #running: Promise<void>[] = [];
  #isStopped = false;

  constructor(report: Report, isOver: () => boolean = () => false) {
    this.#report = report;
    this.#isOver = isOver;
  }

  start(step: () => Promise<void>): void {
    this.#running.push(this.#repeat(step));
  }

  async #repeat(step: () => Promise<void>): Promise<void> {
    try {
      while (!this.#isStopped && !this.#isOver()) await step();
    } catch (error) {
      this.#report.violation("ERROR", describeError(error));
      this.#isStopped = true;
    }
  }

  async ended(): Promise<void> {
    await Promise.all(this.#running);
  }

  /** Lets the steps that are under way finish. */
  stop(): Promise<void> {
    this.#isStopped = true;
    return this.ended();
  }
}
