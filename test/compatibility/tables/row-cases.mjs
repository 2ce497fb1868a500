// Programs whose `row` returns text, or gets the only object of a JSON file. `right` lists the releases that store `meant`.
import { z } from "zod";

const [BOTH, OLDER, NEWER] = [["0.4.0", "0.5.0"], ["0.4.0"], ["0.5.0"]];
const [number, date] = [z.number(), z.date()];
const [march, april] = ["2026-03-04T00:00:00.000Z", "2026-04-13T00:00:00.000Z"];

/** `meant` is the field `v` of each row. */
const program = (right, v, text, row, meant, options) => ({
  right,
  meant,
  run: async ({ open, load }) => {
    const table = await open({ schema: z.object({ id: z.string(), v, w: v.optional() }) });
    await load(table, text, { row, ...options });
  },
});
const sheet = (right, v, cells, change, meant, options) => {
  const text = `id;x;y\n${cells.map((line, at) => `${at};${line}\n`).join("")}`;
  return program(right, v, text, ({ id, x, y }) => ({ id, v: change(x, y), w: y || undefined }), meant, options);
};
const json = (right, object, row, meant) =>
  program(right, number, JSON.stringify(object), row, meant, { format: "json" });

const same = (x) => x;
const pointed = (x) => x.replace(",", ".");
const swapped = (x) => x.replace(/(\d+)\D(\d+)\D/, "$2/$1/");
const items = [{ sku: "nut", v: 1 }];
const bySku = ({ sku, v }) => ({ id: sku, v });

export const ROW_CASES = {
  "a point for a comma": sheet(BOTH, number, ["1,202;"], pointed, [1.202], { decimal: "," }),
  "a point beside the same digits": sheet(BOTH, number, ["2,5;3.000", "1,202;1.202"], pointed, [2.5, 1.202]),
  "a cell beside the same digits": sheet(BOTH, number, ["2,5;", "1.202;1,202"], same, [2.5, 1202]),
  "a stripped unit": sheet(BOTH, number, ["1.202 kg;", "2,5 kg;"], (x) => x.slice(0, -3), [1202, 2.5]),
  "a stripped currency": sheet(OLDER, number, ["Fr.1.202;"], (x) => x.slice(3), [1202], { decimal: "," }),
  "removed spaces": sheet(BOTH, number, ["1 200,5;", "1,202;"], (x) => x.replace(" ", ""), [1200.5, 1.202]),
  "cut decimals": sheet(BOTH, number, ["1.200,50;"], (x) => x.split(",")[0], [1200], { decimal: "," }),
  "a default": sheet(BOTH, number, ["1.202;", "2,5;", ";"], (x) => x || "0,00", [1202, 2.5, 0]),
  "a reordered day": sheet(BOTH, date, ["04/03/2026;", "13/04/2026;"], swapped, [march, april]),
  "a reordered day for a coercion": sheet(NEWER, z.coerce.date(), ["04.03.2026;"], swapped, [march]),
  "two reordered days": program(
    OLDER,
    date,
    "id;x;y\na;04/03/2026;13/04/2026\n",
    ({ id, x, y }) => ({ id, v: swapped(x), w: swapped(y) }),
    [march],
  ),
  "a day beside its reverse": sheet(BOTH, date, ["04/03/2026;03/04/2026", "13/04/2026;"], same, [march, april]),
  "a completed day": sheet(BOTH, date, ["04/03;", "13/04;"], (x) => `${x}/2026`, [march, april]),
  "a joined day": program(BOTH, date, "id;d;m\na;4;3\nb;13;4\n", ({ id, d, m }) => ({ id, v: `${d}/${m}/2026` }), [
    march,
    april,
  ]),
  "an object with parts": json(BOTH, { sku: "kit", v: 9, parts: items }, bySku, [9]),
  "a skipped object with parts": json(BOTH, { isDraft: true, items }, (o) => (o.isDraft ? undefined : bySku(o)), []),
  "a skipped object with an empty list": json(BOTH, { tags: [] }, (o) => o.isPublic && bySku(o), []),
  "a wrapper": json(NEWER, { message: "Found 1", data: items, errors: [] }, bySku, [1]),
  "a wrapper with a member of its items": json(NEWER, { v: 2, bbox: [0, 1], features: items }, bySku, [1]),
  "a copied wrapper": json(NEWER, { total: 1, items }, (item) => ({ ...item, id: item.sku.trim() }), [1]),
  "a wrapper as text": json(NEWER, { total: 1, items }, (item) => ({ ...item, id: `p-${item.sku}` }), [1]),
};
