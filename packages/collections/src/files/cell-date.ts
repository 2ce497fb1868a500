/** Dates and times as databases, data frames and spreadsheets write them. `Date.parse` would guess the order and the zone. */
import { type Convention, Unclear } from "./convention.ts";
import { type TimeZone, offsetOf } from "./time-zone.ts";

/** The order of day and month in `01/02/2026`. */
export type DateOrder = "dmy" | "mdy";
/** The unit of dates that are written as the time since 1970. */
export type EpochUnit = "seconds" | "milliseconds";

/** What is known about the dates of a file. */
export interface DateStyle {
  readonly orders: Convention<DateOrder>;
  readonly timeZone: TimeZone | undefined;
  readonly epoch: EpochUnit | undefined;
}

/** What `toISOString` writes, on the days that every month has. */
const CANONICAL = /^\d{4}-\d\d-(?:[01]\d|2[0-8])T\d\d:\d\d:\d\d\.\d{3}Z$/;
const YEAR_FIRST = /^(\d{4}|[+-]\d{6})([-/.])(\d\d?)\2(\d\d?)(?!\d)(.*)$/;
const YEAR_LAST = /^(\d\d?)([-/.])(\d\d?)\2(\d{4}|\d\d)(?!\d)(.*)$/;
const DAY_AND_NAME = /^(?<day>\d\d?)\.?[ -](?<name>[a-z]{3,9})\.?[ -](?<year>\d{4})(?<time>.*)$/i;
const NAME_AND_DAY = /^(?<name>[a-z]{3,9})\.? (?<day>\d\d?),? (?<year>\d{4})(?<time>.*)$/i;
const MONTHS = "january february march april may june july august september october november december".split(" ");
const TIME = /^(?:T|,? )(\d\d?):([0-5]\d)(?::([0-5]\d)(?:[.,](\d+))?)?(?:\s?([AP])M)?\s?(\S*)$/i;
export const ORDER_REMEDY = 'set the option dateOrder to "dmy" or "mdy"';

const unclear = (reason: string): Unclear => new Unclear(new Date(0), reason);

/** The order that a cell proves; undefined for 01/02/2026, and for what is not such a date. */
export function orderShown(cell: string): DateOrder | undefined {
  const [, first, , second] = YEAR_LAST.exec(cell.trim()) ?? [];
  if (Number(first) > 12 === Number(second) > 12) return undefined;
  return Number(first) > 12 ? "dmy" : "mdy";
}

/** The date in a cell; undefined if it has none. A day without a time is midnight UTC. */
export function readDate(cell: string, field: string, style: DateStyle): Date | Unclear | undefined {
  const exact = CANONICAL.test(cell) ? validDate(Date.parse(cell)) : undefined;
  if (exact !== undefined) return exact;
  const text = cell.trim();
  const iso = YEAR_FIRST.exec(text);
  if (iso !== null) return dateOf(Number(iso[1]), Number(iso[3]), Number(iso[4]), iso[5] ?? "", style);
  const local = YEAR_LAST.exec(text);
  if (local === null) return readNamedMonth(text, style);
  const [, first, mark, second, year = "", time = ""] = local;
  if (year.length < 4) return unclear("has no century: save the file with dates such as 2026-01-31");
  const { orders } = style;
  const shown = orderShown(text);
  if (shown !== undefined && orders.contradicts(field, shown)) {
    return unclear(`has day and month in another order than earlier lines: ${ORDER_REMEDY}, and import again`);
  }
  const isEither = Number(first) === Number(second);
  // No country writes the month first with points.
  const order = orders.given ?? shown ?? (isEither ? "dmy" : orders.choose(field, mark === "." ? "dmy" : undefined));
  if (order === undefined) return unclear(`may begin with the day or with the month: ${ORDER_REMEDY}`);
  const [day, month] = order === "dmy" ? [first, second] : [second, first];
  return dateOf(Number(year), Number(month), Number(day), time, style);
}

/** `31 Jan 2026`, `31-Jan-2026` or `January 31, 2026`. */
function readNamedMonth(text: string, style: DateStyle): Date | Unclear | undefined {
  const { day, name, year, time = "" } = (DAY_AND_NAME.exec(text) ?? NAME_AND_DAY.exec(text))?.groups ?? {};
  const month = name === undefined ? -1 : MONTHS.findIndex((full) => full.startsWith(name.toLowerCase()));
  return month < 0 ? undefined : dateOf(Number(year), month + 1, Number(day), time, style);
}

/** A date that is written as a number; undefined for anything else. */
export function readEpoch(cell: unknown, { epoch }: DateStyle): Date | Unclear | undefined {
  if (typeof cell !== "number" && (typeof cell !== "string" || !/^-?\d+(?:\.\d+)?$/.test(cell))) return undefined;
  if (epoch === undefined) {
    const remedy = 'for the time since 1970, set the option epoch to "seconds" or "milliseconds"';
    return unclear(`is a number: in a spreadsheet, format the column as a date; ${remedy}`);
  }
  return validDate(Math.round(Number(cell) * (epoch === "seconds" ? 1000 : 1)));
}

/** Undefined for 31 February, which JavaScript would make a day of March. */
export function dayOf(year: number, month: number, day: number): Date | undefined {
  const date = new Date(0);
  date.setUTCFullYear(year, month - 1, day);
  return date.getUTCMonth() === month - 1 && date.getUTCDate() === day ? date : undefined;
}

function dateOf(year: number, month: number, day: number, time: string, style: DateStyle): Date | Unclear | undefined {
  const date = dayOf(year, month, day);
  if (date === undefined || time === "") return date;
  const [, hours, minutes, seconds = 0, fraction = "", half, zone = ""] = TIME.exec(time) ?? [];
  const isEndOfDay = half === undefined && hours === "24" && Number(`${minutes}${seconds}${fraction}`) === 0;
  if (hours === undefined || (Number(hours) > (half === undefined ? 23 : 12) && !isEndOfDay)) return undefined;
  const hour = half === undefined ? Number(hours) : (Number(hours) % 12) + (/p/i.test(half) ? 12 : 0);
  const shown = date.setUTCHours(hour, Number(minutes), Number(seconds), Number(fraction.slice(0, 3).padEnd(3, "0")));
  if (zone !== "") return validDate(shown - (offsetOf(zone) ?? Number.NaN));
  if (style.timeZone === undefined) {
    return unclear('has no time zone: set the option timeZone, for example to "UTC" or "Europe/Berlin"');
  }
  const [instant, other] = style.timeZone(shown);
  if (instant !== undefined && other === undefined) return validDate(instant);
  const occurs = instant === undefined ? "is skipped" : "occurs twice";
  return unclear(`${occurs} when the clocks change in this time zone: add its offset, such as +01:00`);
}

function validDate(ms: number): Date | undefined {
  const date = new Date(ms);
  return Number.isNaN(date.getTime()) ? undefined : date;
}
