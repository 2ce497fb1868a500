// What the lower bounds for single writes have in place of a CRDT.
import type { SharedMap, Value } from "./system.ts";

export type Entries = Parameters<SharedMap["set"]>[0];

/** The only map of a process, with all that was ever set. */
export class LoggedMap implements SharedMap {
  readonly log: Entries[number][] = [];
  readonly #values = new Map<string, Value>();
  readonly #send: (text: string) => void;
  #listener = (): void => {};

  constructor(send: (text: string) => void) {
    this.#send = send;
  }

  set(entries: Entries): void {
    this.apply(entries);
    this.#send(JSON.stringify(entries));
  }

  apply(entries: Entries): void {
    for (const [key, value] of entries) this.#values.set(key, value);
    this.log.push(...entries);
    this.#listener();
  }

  get(key: string): Value | undefined {
    return this.#values.get(key);
  }

  onChange(listener: () => void): void {
    this.#listener = listener;
  }
}
