// What the feeds of one site deliver to. It outlasts the site's process, and fails and stalls at random.
import { type TableDefinition, defineTable, unchecked } from "@coppice/collections";
import { orSet } from "@coppice/crdt";
import type { NodeOptions } from "@coppice/replication";
import { type TableChange, changeFeed } from "coppice/feeds";
import { sleep } from "../fleet/virtual-time.ts";
import type { Random } from "../random.ts";

/** `write` is the number of the write that has last changed the row. */
export interface Row {
  id: string;
  write: number;
}

const define = (name: string, fields?: { tags: ReturnType<typeof orSet<string>> }): TableDefinition =>
  defineTable({ name, key: "id", schema: unchecked<Row>(), ...(fields && { fields }) }) as unknown as TableDefinition;

export const CARDS: TableDefinition = define("cards");
export const SESSIONS: TableDefinition = define("sessions", { tags: orSet<string>() });
export const SERVICES: TableDefinition = define("services");
export const TABLES: readonly TableDefinition[] = [CARDS, SESSIONS, SERVICES];

export class Sink {
  /** By table and key. */
  readonly rows: Map<string, Map<string, Row>> = new Map(TABLES.map(({ name }) => [name, new Map()]));
  /** The writes that any delivered row has shown, and the users that were named. */
  readonly writes: Set<number> = new Set();
  readonly users: Set<string> = new Set();
  isDown = false;
  readonly #random: Random;
  #reserved = 0;
  /** By table: the position of its last change. */
  readonly #positions = new Map<string, number>();

  constructor(random: Random) {
    this.#random = random;
  }

  feeds(): NonNullable<NodeOptions["feeds"]> {
    return TABLES.map((table) =>
      changeFeed({
        name: table.name,
        table,
        reserve: (position) => (this.#reserved = Math.max(this.#reserved, position)),
        // Each table is one group, which no restore removes.
        prune() {},
        handle: (changes) => this.#handle(table.name, changes as readonly TableChange<Row, string>[]),
      }),
    );
  }

  /** A call may take effect after its process was killed, and may fail after it has taken effect. */
  async #handle(table: string, changes: readonly TableChange<Row, string>[]): Promise<void> {
    await sleep(this.#random.pick([1, 1, 20, 300, 1500]));
    if (this.isDown) throw new Error("the sink is down");
    for (const change of changes) this.#apply(table, change);
    if (this.#random.chance(0.03)) throw new Error("the answer is lost");
  }

  #apply(table: string, { position, keys, rows, users }: TableChange<Row, string>): void {
    for (const { id } of users) this.users.add(id);
    for (const { write } of rows) this.writes.add(write);
    if (position < (this.#positions.get(table) ?? 0)) return;
    this.#positions.set(table, position);
    const held = this.rows.get(table) as Map<string, Row>;
    for (const key of keys ?? [...held.keys()]) held.delete(key);
    for (const row of rows) held.set(row.id, row);
  }
}
