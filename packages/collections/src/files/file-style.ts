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
    own: { decimals: new Convention(decimal), orders: new Convention(dateOrder) },
    seenOrders: new Set(),
    line: undefined,
    timeZone: timeZone === undefined ? undefined : timeZoneOf(timeZone),
    epoch,
  };
}
