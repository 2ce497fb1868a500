/** The options that resolve what a file leaves ambiguous. */
import type { DateOrder, EpochUnit } from "./cell-date.ts";
import type { Decimal } from "./cell-number.ts";
import type { FileStyle } from "./cell-readings.ts";
import { Convention } from "./convention.ts";
import { checkChoice } from "./format.ts";
import { timeZoneOf } from "./time-zone.ts";

/** How an import reads dates. None is needed for `2026-01-31`, or for a time with its offset. */
export interface DateOptions {
  /** Whether `01/02/2026` begins with the day or the month. Default: what the other dates of the file show. */
  readonly dateOrder?: DateOrder | undefined;
  /** The zone of times that have none, such as `UTC`, `+01:00` or `Europe/Berlin`. */
  readonly timeZone?: string | undefined;
  /** The unit of dates that are written as the time since 1970. */
  readonly epoch?: EpochUnit | undefined;
}

/** Throws `TypeError` for an invalid option. */
export function styleOf(options: DateOptions & { readonly decimal?: Decimal }): FileStyle {
  const { decimal, dateOrder, timeZone, epoch } = options;
  checkChoice("dateOrder", dateOrder, ["dmy", "mdy"]);
  checkChoice("epoch", epoch, ["seconds", "milliseconds"]);
  return {
    decimals: new Convention(decimal),
    presumedMarks: /\./,
    orders: new Convention(dateOrder),
    seenOrders: new Set(),
    rewritten: new Set(),
    timeZone: timeZone === undefined ? undefined : timeZoneOf(timeZone),
    epoch,
  };
}

type Cells = Readonly<Record<string, unknown>>;

/** A decimal point that `row` has written itself, as in 1.125 for 1,125, is not subject to the format of the file. */
export function noteRewritten({ rewritten }: FileStyle, written: readonly unknown[], row: Cells): void {
  for (const [field, text] of Object.entries(row)) {
    const digits = typeof text === "string" ? /^-?(\d+\.\d+)$/.exec(text)?.[1] : undefined;
    if (digits === undefined) continue;
    const isIn = (cell: unknown): boolean =>
      typeof cell === "string" ? cell.includes(digits) : Object.values(cell ?? {}).some(isIn);
    if (!written.some(isIn)) rewritten.add(`${field} ${String(text)}`);
  }
}
