import type { Link } from "../../transport.ts";
import type { PeerTable } from "./peer-table.ts";

/** What backpressure acts on. */
export interface Valves {
  pause(link: Link): void;
  resume(link: Link): void;
}

/** Pauses the links while too many received bytes are not committed yet. */
export class Backpressure {
  readonly #peers: PeerTable;
  readonly #valves: Valves;
  readonly #bytesMax: number;
  readonly #paused = new Set<Link>();
  /** Bytes received since everything was last committed. */
  #bytes = 0;

  constructor(peers: PeerTable, valves: Valves, bytesMax: number) {
    this.#peers = peers;
    this.#valves = valves;
    this.#bytesMax = bytesMax;
  }

  take(bytes: number): void {
    this.#bytes += bytes;
    if (this.#bytes <= this.#bytesMax) return;
    for (const { link } of this.#peers.members.values()) {
      if (this.#paused.has(link)) continue;
      this.#paused.add(link);
      this.#valves.pause(link);
    }
  }

  /** Everything is committed: resumes the links. */
  release(): void {
    this.#bytes = 0;
    if (this.#paused.size === 0) return;
    for (const link of this.#paused) this.#valves.resume(link);
    this.#paused.clear();
  }
}
