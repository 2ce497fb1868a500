// Scans of maps and models, page by page: the side that reads, and the side that has the table open.
import type { StoredRow, Value } from "@coppice/crdt";
import { isBytes } from "@coppice/crdt/realm";
import type { Range } from "../order/range.ts";
import type { TableStore } from "../table/store.ts";
import type { AnyRow } from "../table/table-index.ts";
import type { ScannedRow } from "../table/table-rows.ts";
import type { SharedRows } from "./shared-rows.ts";

/** Rows in a page, unless they are large. */
const PAGE_ROWS = 256;
const PAGE_BYTES = 1 << 20;

/** A reader that stops early does not say so. Beyond this many, the scan that was idle longest loses its snapshot. */
const SCANS_MAX = 64;

/** The stored rows of a range. The order is fixed by the first page, so that the reader may write meanwhile. */
export async function* scanRows(
  rows: SharedRows,
  table: string,
  range: object,
): AsyncGenerator<StoredRow, void, undefined> {
  const { limit = Number.POSITIVE_INFINITY } = range as { readonly limit?: number };
  const id = Math.random();
  let place: Value = null;
  for (let left = limit; left > 0;) {
    const asked = Number.isFinite(left) ? { ...range, limit: left } : range;
    const page = await rows.call(table, "scan", [asked as StoredRow, place, id]);
    if (page.length === 0) return;
    for (let index = 0; index < page.length; index += 2) yield page[index + 1] as StoredRow;
    place = page.at(-2) as Value;
    left -= page.length / 2;
  }
}

/** The scans of one table that are under way. */
export class Scans {
  readonly #open = new Map<Value, Iterator<ScannedRow, void>>();

  /**
   * The next page of a scan, as place and row in turn. A scan that is not known here continues behind `after`.
   */
  page(store: TableStore, range: Range<AnyRow>, after: string | null, id: Value): readonly Value[] {
    const scan = this.#open.get(id) ?? scanFrom(store, range, after);
    this.#open.delete(id);
    const limit = range.limit ?? Number.POSITIVE_INFINITY;
    const isShown = store.definition.read === undefined;
    const page: Value[] = [];
    for (let bytes = 0; page.length < 2 * Math.min(limit, PAGE_ROWS) && bytes < PAGE_BYTES;) {
      const next = scan.next();
      if (next.done === true) break;
      const { key, place } = next.value;
      const shown = store.rows.intact(next.value.row) as AnyRow;
      const row = isShown ? shown : (store.groupOfRow(key, shown).stored(key) ?? shown);
      page.push(place, row as StoredRow);
      bytes += roughBytes(row);
    }
    if (page.length === 0 || page.length === 2 * limit) scan.return?.();
    else this.#open.set(id, scan);
    for (const [oldest, idle] of this.#open) {
      if (this.#open.size <= SCANS_MAX) break;
      this.#open.delete(oldest);
      idle.return?.();
    }
    return page;
  }
}

function* scanFrom({ rows }: TableStore, range: Range<AnyRow>, after: string | null): Generator<ScannedRow, void> {
  const selection = rows.select(range);
  const { order, bounds, reverse } = selection;
  const { low, high } = bounds;
  const rest = reverse ? { low, high: after ?? high } : { low: after === null ? low : `${after}\0`, high };
  for (const found of rows.scan({ ...selection, bounds: rest, limit: Number.POSITIVE_INFINITY })) {
    // A row with several values in the index may have been on an earlier page.
    const isFirst =
      after === null || !order.isRepeated || order.placeOf(found.row, found.key, bounds, reverse) === found.place;
    if (isFirst) yield found;
  }
}

function roughBytes(value: unknown): number {
  if (typeof value === "string" || isBytes(value)) return value.length;
  if (typeof value !== "object" || value === null) return 8;
  let bytes = 0;
  for (const part of Object.values(value)) bytes += roughBytes(part);
  return bytes;
}
