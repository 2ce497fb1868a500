/** What a server keeps of links that have ended, with the memory that it uses. */
export class BudgetMap<Value> {
  /** Of all values. */
  bytes = 0;
  /** Oldest first. */
  readonly #entries = new Map<string, { readonly value: Value; readonly until: number; bytes: number }>();

  get(key: string): Value | undefined {
    return this.#entries.get(key)?.value;
  }

  /** Makes the value the newest. `until` must not be before that of an older one. */
  set(key: string, value: Value, bytes: number, until: number = Number.POSITIVE_INFINITY): void {
    this.take(key);
    this.#entries.set(key, { value, until, bytes });
    this.bytes += bytes;
  }

  /** The value keeps its age. */
  resize(key: string, bytes: number): void {
    const entry = this.#entries.get(key);
    if (entry === undefined) return;
    this.bytes += bytes - entry.bytes;
    entry.bytes = bytes;
  }

  take(key: string): Value | undefined {
    const entry = this.#entries.get(key);
    this.#entries.delete(key);
    this.bytes -= entry?.bytes ?? 0;
    return entry?.value;
  }

  /** Drops the oldest values while they are too old or exceed the budget. */
  trim(bytesMax: number, now = 0): void {
    for (const [key, { until }] of this.#entries) {
      if (until > now && this.bytes <= bytesMax) return;
      this.take(key);
    }
  }
}
