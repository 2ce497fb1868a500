const SHOWN_MAX = 20;

/** The arguments of `Report.violation`, as an oracle returns them. */
export type Finding = readonly [kind: string, details: string];

/** What happened in a run, and what was wrong. */
export class Report {
  /** Each violation once, as "KIND details". */
  readonly violations: Set<string> = new Set();
  readonly #isVerbose: boolean;
  readonly #counts = new Map<string, Map<string, number>>();
  #log: string[] = [];

  constructor(isVerbose: boolean) {
    this.#isVerbose = isVerbose;
  }

  /** Adds to a figure of the summary, which has a line for each topic. */
  count(topic: string, name: string, amount = 1): void {
    const counts = this.#counts.get(topic) ?? new Map<string, number>();
    this.#counts.set(topic, counts.set(name, (counts.get(name) ?? 0) + amount));
  }

  /** Raises a figure of the summary to `value`, if it is lower. */
  peak(topic: string, name: string, value: number): void {
    this.count(topic, name, Math.max(0, value - (this.#counts.get(topic)?.get(name) ?? 0)));
  }

  /** Adds a line to the log, which is kept after a violation. */
  note(text: string): void {
    const line = `${new Date().toISOString().slice(11, 23)} ${text}`;
    this.#log.push(line);
    if (this.#isVerbose) console.log(line);
  }

  /** @param kind upper case, such as `LOST` */
  violation(kind: string, details: string): void {
    const text = `${kind} ${details}`;
    if (this.violations.has(text)) return;
    this.violations.add(text);
    this.count("violations", kind);
    this.note(`VIOLATION ${text}`);
  }

  /** Returns the log, and starts a new one. */
  takeLog(): string {
    const lines = this.#log;
    this.#log = [];
    return `${lines.join("\n")}\n`;
  }

  /** Prints the figures and the first violations. The last line is their number. */
  print(): void {
    for (const [topic, counts] of this.#counts) {
      const figures = [...counts].map(([name, count]) => `${name} ${count}`);
      console.log(`${topic}: ${figures.sort().join(", ")}`);
    }
    for (const text of [...this.violations].slice(0, SHOWN_MAX)) console.log(`VIOLATION ${text.slice(0, 2000)}`);
    console.log(`${this.violations.size} violations`);
  }
}
