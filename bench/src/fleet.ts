/**
 * A fleet on a PostgreSQL server that this benchmark starts, with `fsync` on. It needs Linux and Debian's `postgresql`.
 *
 * Run: `node bench/dist/fleet.js [--json FILE] [section…]`; the sections are scaling, delivery, size, deploy, counters, typing,
 * checked, contention and switchover.
 */
import { writeFile } from "node:fs/promises";
import { parseArgs } from "node:util";
import { checkedRows } from "./fleet/checked-rows.ts";
import { contention } from "./fleet/contention.ts";
import { type Postgres, withPostgres } from "./fleet/database.ts";
import { counters } from "./fleet/deleted-counters.ts";
import { delivery } from "./fleet/delivery.ts";
import { deploy } from "./fleet/deploy.ts";
import { scaling } from "./fleet/scaling.ts";
import { size } from "./fleet/size.ts";
import { switchover } from "./fleet/switchover.ts";
import { typing } from "./fleet/typing.ts";
import { type Figure, formatTable } from "./replication/figure.ts";

const SECTIONS: Record<string, (postgres: Postgres) => Promise<Figure[]>> = {
  scaling,
  delivery,
  size,
  deploy,
  counters,
  typing,
  checked: checkedRows,
  contention,
  switchover,
};

const { values, positionals } = parseArgs({ options: { json: { type: "string" } }, allowPositionals: true });
const unknown = positionals.find((name) => !(name in SECTIONS));
if (unknown !== undefined) throw new TypeError(`no section ${unknown}; there are ${Object.keys(SECTIONS).join(", ")}`);
const figures: Figure[] = [];
await withPostgres(async (postgres) => {
  for (const [name, section] of Object.entries(SECTIONS)) {
    if (positionals.length > 0 && !positionals.includes(name)) continue;
    const own = await section(postgres);
    console.log(formatTable(own));
    figures.push(...own);
  }
});
if (values.json !== undefined) await writeFile(values.json, `${JSON.stringify(figures, undefined, 2)}\n`);
