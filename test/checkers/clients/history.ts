import type { CellValue, Place } from "./cells.ts";
import { FIRST_GROUPS } from "./groups.ts";

/** One copy of the application, as far as the oracles know it. */
export interface Author {
  readonly name: string;
  readonly device: {
    readonly name: string;
    /** All states that `node.listSetAside()` has listed. */
    readonly setAside: ReadonlyMap<string, { readonly group: string; readonly value: unknown }>;
  };
  readonly notices: readonly { readonly tick: number; readonly group: string | undefined; readonly message: string }[];
}

/** What a client has done locally. */
export interface Action {
  readonly kind: string;
  readonly changes: readonly (readonly [Place, CellValue])[];
  /** Whether a check must refuse it. */
  readonly isInvalid?: boolean | undefined;
  readonly row?: string | undefined;
  readonly createsRow?: boolean;
  /** What it undoes or redoes. */
  readonly reverses?: Write;
}

/** An action, and what its client was told about it. Times are ticks of the history. */
export interface Write extends Action {
  readonly id: number;
  readonly author: Author;
  readonly group: string;
  readonly tick: number;
  /** `unstored` means that its client was killed while the status was "saving". */
  storage: "saving" | "stored" | "unstored";
  /** When the status was first "saved on the server" or "set aside" after it; Infinity until then. */
  confirmedAt: number;
  acknowledgedAt: number;
  /** The code with which it was rejected. */
  rejection?: string | undefined;
}

export interface Cell extends Place {
  readonly author: Author;
  readonly versions: { readonly write: Write; readonly value: CellValue }[];
}

/** A client said "saved on the server" or "set aside" when the cell had so many versions, and the servers had these values. */
export interface Claim {
  readonly cell: Cell;
  readonly versions: number;
  readonly onServers: readonly CellValue[];
}

/** Everything that happened in a round. */
export class History {
  readonly writes: Write[] = [];
  readonly groups: Set<string> = new Set(FIRST_GROUPS);
  readonly claims: Claim[] = [];
  /** The servers were put back from the tick `to` to their state at `from`. */
  readonly restores: { readonly from: number; readonly to: number }[] = [];
  readonly revocations: { readonly device: string; readonly group: string; readonly from: number }[] = [];
  readonly #cells = new Map<string, Cell>();
  readonly #serials = new Map<string, number>();
  #tick = 0;

  get cells(): Cell[] {
    return [...this.#cells.values()];
  }

  tick(): number {
    return ++this.#tick;
  }

  /** Counts from 0 for each name. */
  next(name: string): number {
    const serial = this.peek(name);
    this.#serials.set(name, serial + 1);
    return serial;
  }

  peek(name: string): number {
    return this.#serials.get(name) ?? 0;
  }

  cellAt(place: Place, author: Author): Cell {
    const key = `${place.group} ${place.name}`;
    const cell = this.#cells.get(key) ?? { ...place, author, versions: [] };
    this.#cells.set(key, cell);
    return cell;
  }

  record(author: Author, group: string, action: Action): Write {
    const [id, tick] = [this.writes.length, this.tick()];
    const write: Write = {
      ...action,
      id,
      author,
      group,
      tick,
      storage: "saving",
      confirmedAt: Infinity,
      acknowledgedAt: Infinity,
    };
    for (const [place, value] of action.changes) this.cellAt(place, author).versions.push({ write, value });
    this.writes.push(write);
    this.groups.add(group);
    return write;
  }

  /** Whether a restore of the servers may have taken a write from them. */
  mayBeRestoredAway(write: Write): boolean {
    return this.restores.some(({ from, to }) => write.tick < to && write.confirmedAt >= from);
  }
}
