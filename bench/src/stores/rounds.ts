// Measurements in which the systems take turns, printed as rows of medians.

const ROUNDS = 3;

export function printRow(label: string, cells: readonly string[]): void {
  console.log(label.padEnd(52) + cells.map((cell) => cell.padStart(10)).join(""));
}

export function quantile(values: readonly number[], part: number): number {
  return values.toSorted((a, b) => a - b)[Math.floor((values.length - 1) * part)] ?? Number.NaN;
}

/** Each round begins with another system. `measure` returns figures by their labels. */
export async function inRounds<Entrant>(
  entrants: readonly Entrant[],
  measure: (entrant: Entrant) => Promise<Readonly<Record<string, number>>>,
  rounds: number = ROUNDS,
): Promise<void> {
  const rows = new Map<string, number[][]>();
  for (let round = 0; round < rounds; round++) {
    for (const turn of entrants.keys()) {
      const column = (round + turn) % entrants.length;
      for (const [label, figure] of Object.entries(await measure(entrants[column] as Entrant))) {
        const row = rows.get(label) ?? entrants.map((): number[] => []);
        row[column]?.push(figure);
        rows.set(label, row);
      }
    }
  }
  const text = (figures: readonly number[]): string =>
    figures.length === 0 ? "" : quantile(figures, 0.5).toLocaleString("en", { maximumSignificantDigits: 3 });
  for (const [label, row] of rows) printRow(label, row.map(text));
}

/** Calls `act` from several callers while `goesOn` is true, and returns the time of each call. */
export async function callers(
  count: number,
  goesOn: (calls: number) => boolean,
  act: (call: number) => Promise<unknown>,
): Promise<number[]> {
  const times: number[] = [];
  let calls = 0;
  const caller = async (): Promise<void> => {
    while (goesOn(calls)) times.push(await timed(() => act(calls++)));
  };
  await Promise.all(Array.from({ length: count }, caller));
  return times;
}

export async function timed(act: () => Promise<unknown>): Promise<number> {
  const startedAt = performance.now();
  await act();
  return performance.now() - startedAt;
}
