// Decides whether coercion may have a date that the importer cannot read without an option, or not at all.
import { type DateOrder, dayOf, orderShown } from "./cell-date.ts";
import { type FileStyle, styleOfText } from "./cell-readings.ts";
import { Convention } from "./convention.ts";
import type { FileLine } from "./file-line.ts";
import { textsIn } from "./text-origins.ts";

/** A date anywhere in a text, with any of the marks that JavaScript accepts. */
const YEAR_LAST = /(?<![\d:/.-])([0-3]?\d)([-/. ]+)([0-3]?\d)\2(\d{4}|\d\d)(?![\d:])/g;
/** JavaScript looks at three letters, and so takes the Finnish November for March. */
const MONTH_NAME = /\b(?:jan|feb|mar(?!ras)|apr|may|jun|jul|aug|sep|oct|nov|dec)/i;
const CLOCK = /\d\d?:\d\d?[\d:.]*\s*(?:[AP]M)?\s*(?:UTC?|GMT)?(?:[+-]\d[\d:]*)?/i;

function orderOf([, first, , second, year]: RegExpMatchArray): DateOrder | undefined {
  return orderShown(`${first}/${second}/${year}`);
}

/** Collects the orders that the strings of a line show, at any depth. */
export function noteOrders({ row, origins }: FileLine, seen: Set<DateOrder>): void {
  for (const field in row) {
    for (const text of textsIn(row[field])) {
      if (text.search(YEAR_LAST) < 0) continue;
      for (const order of Array.from(text.matchAll(YEAR_LAST), orderOf)) {
        if (order === undefined || seen.has(order)) continue;
        // A text of the option `row` may cast doubt on the month coming first, but cannot show it.
        if (order === "dmy" || origins?.originalOf(field, text) === undefined) seen.add(order);
      }
    }
  }
}

/** A date that `row` has put in order for a coercion begins with the month, unless the option or its field shows otherwise. */
export function styleOfDate(text: string, field: string, ofFile: FileStyle): FileStyle {
  const original = ofFile.line?.origins?.originalOf(field, text);
  const style = styleOfText(text, field, ofFile);
  const { orders, seenOrders } = style;
  if (original === undefined || orders.has(field, "dmy")) return style;
  const monthFirst: FileStyle = { ...style, orders: new Convention("mdy") };
  // With points, the file had the day first.
  if (original.includes(".")) return monthFirst;
  if (orders.given !== undefined || /\d\.\d+\./.test(text)) return style;
  // One that is joined from several cells may just follow the custom of the file.
  return original === "" && seenOrders.has("dmy") ? style : monthFirst;
}

/** Whether a date has a year and the name of a month, which leaves no doubt about the day. */
export function isSpelledOut(text: string): boolean {
  return /\d{4}/.test(text) && MONTH_NAME.test(text);
}

/** JavaScript invents a missing year, moves 30 February, takes the month first and knows no option. */
export function isCoercible(text: string, field: string, style: FileStyle): boolean {
  const day = text.replace(CLOCK, " ");
  if (day !== text && style.timeZone !== undefined) return false;
  const [first = "", second = "", third] = day.match(/\d+/g) ?? [];
  if (MONTH_NAME.test(day))
    return first.length === 4 || (second.length > 1 && new Date(day).getDate() === Number(first));
  if (third === undefined) return /^\d{4}[-/.]\d\d?$/.test(day);
  if (first.length === 4) return dayOf(Number(first), Number(second), Number(third)) !== undefined;
  const [date] = day.matchAll(YEAR_LAST);
  if (date === undefined || dayOf(Number(third), Number(first), Number(second)) === undefined) return false;
  return Number(first) === Number(second) || isMonthFirst(date, field, style);
}

/** Whether a date has its day and month as numbers, and nothing shows that the month is first, as JavaScript assumes. */
export function mayBeSwapped(text: string, field: string, style: FileStyle): boolean {
  const [date] = text.replace(CLOCK, " ").matchAll(YEAR_LAST);
  return date !== undefined && Number(date[1]) !== Number(date[3]) && !isMonthFirst(date, field, style);
}

function isMonthFirst(date: RegExpMatchArray, field: string, { orders, seenOrders }: FileStyle): boolean {
  if (orders.contradicts(field, "mdy")) return false;
  const isPresumed = date[2]?.includes(".") === false && !seenOrders.has("dmy") && seenOrders.has("mdy");
  const inferred = orders.trial(() => orders.choose(field, isPresumed ? "mdy" : undefined));
  return (orders.given ?? orderOf(date) ?? inferred) === "mdy";
}
