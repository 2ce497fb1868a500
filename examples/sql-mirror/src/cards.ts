import { defineTable } from "coppice/collections";
import { z } from "zod";

const schema = z.object({ board: z.string(), id: z.number().int(), title: z.string() });

export type Card = z.infer<typeof schema>;

/** Each board is one group: `["cards", board]`. */
export const cards = defineTable({ name: "cards", key: ["board", "id"], partitionBy: "board", schema });
