// The table of the measurement, and the writes to it.
import { setTimeout as delay } from "node:timers/promises";
import type { MutateOptions } from "coppice";
import { type TableDefinition, type TableOf, defineTable, transact } from "coppice/collections";
import { z } from "zod";

type Card = { id: string; title: string };

export const ROWS = 2000;
export const GROUPS = 16;
export const TABLE: TableDefinition<Card, Card, string, Record<never, never>, never, "id"> = defineTable({
  name: "cards",
  key: "id",
  partitions: GROUPS,
  schema: z.object({ id: z.string(), title: z.string() }),
});

export interface Load {
  /** How many writes are made in one tick, and in all. */
  readonly together: number;
  readonly writes: number;
  readonly pauseMs?: number;
}

let count = 0;

export function writer(table: TableOf<typeof TABLE>, options: MutateOptions): (load: Load) => Promise<void> {
  const update = (): unknown => table.update(`card-${(++count * 7919) % ROWS}`, { title: `${process.pid} ${count}` });
  return async ({ together, writes, pauseMs }) => {
    for (let done = 0; done < writes; done += together) {
      for (let index = 1; index < together; index++) update();
      await transact(update, options);
      if (pauseMs !== undefined) await delay(pauseMs);
    }
  };
}

/** The same in all processes of a machine. */
export function clockMs(): number {
  return Number(process.hrtime.bigint()) / 1e6;
}
