import { cpuNs, turn } from "../replication/figure.ts";

/** One unit of work. It gets a number that rises with each call. */
export type Step = (count: number) => unknown;

/** The first rounds may still collect the garbage of the setup. */
const ROUNDS = 8;
const ROUND_NS = 30e6;

/** The CPU time of one step in microseconds: the lowest of several rounds, which together take at most `stepsMax` steps. */
export async function costOf(step: Step, stepsMax: number): Promise<number> {
  let [lowest, count] = [Infinity, 0];
  for (let round = 0; round < ROUNDS; round++) {
    const [start, first] = [cpuNs(), count];
    // Reading the clock takes as long as a fast step.
    for (
      let batch = 1;
      cpuNs() - start < ROUND_NS && count - first < stepsMax / ROUNDS;
      batch = Math.min(2 * batch, 32)
    ) {
      for (const end = count + batch; count < end;) {
        const result = step(count++);
        if (result !== undefined) await (result as PromiseLike<unknown>);
      }
    }
    lowest = Math.min(lowest, (cpuNs() - start) / (count - first) / 1000);
    await turn();
  }
  return lowest;
}

/** The CPU time of work that can be done only once, in microseconds for each of its units. */
export async function costOfAll(units: number, work: () => Promise<unknown>): Promise<number> {
  const start = cpuNs();
  await work();
  return (cpuNs() - start) / units / 1000;
}

export function times<Result>(count: number, make: (index: number) => Result): Result[] {
  return Array.from({ length: count }, (_, index) => make(index));
}

/** Consecutive counts give indexes that are far apart. */
export function spread(count: number, size: number): number {
  return (count * 7919) % size;
}

export function rounded(figure: number): string {
  return Number(figure.toPrecision(2)).toLocaleString("en");
}
