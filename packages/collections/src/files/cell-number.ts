/** Numbers as spreadsheets write them: with a decimal comma or point, and thousands separators. */
import { type Convention, Unclear } from "./convention.ts";

/** The decimal mark. */
export type Decimal = "." | ",";

/** Digits in groups of three, or in India's groups of two and three. */
const GROUPS = /^[1-9]\d{0,2}(?:(?:\.\d{3})+|(?:,\d{2})*(?:,\d{3})+)$/;
/** Spaces and apostrophes only ever separate thousands. */
export const SPACES: RegExp = /(?<=\d)[ \u00a0\u202f'’](?=\d{3}(?!\d))/g;
const NUMBER = /^([+-]?)([.,]?\d[\d.,]*)(e[+-]?\d+)?$/i;
const REMEDY = 'set the option decimal to "." or ","';

/** A cell with ASCII digits and a leading minus, which accountants write as (5) or 5-. */
function normalize(cell: string): string {
  return cell
    .trim()
    .replaceAll(/[\uff0b-\uff19]/g, (wide) => wide.normalize("NFKC"))
    .replace(/^(?:\((\d.*)\)|(\d.*)-|\u2212(.*))$/, "-$1$2$3");
}

/** Whether the only mark of a number may separate thousands: in 1.234, but not in 0.234 or 12.5. */
export function isAmbiguousNumber(text: string): boolean {
  return /^[+-]?[1-9]\d{0,2}[.,]\d{3}$/.test(text);
}

function isPointDecimal(cell: string): boolean {
  return /^-?\d{1,15}\.(?:\d\d?|\d{4,})$/.test(cell);
}

/** The decimal mark that a cell proves; undefined for 12, for 1.234, and for what is not a number. */
export function decimalShown(cell: string): Decimal | undefined {
  if (isPointDecimal(cell)) return ".";
  if (cell.includes(":")) return undefined;
  const text = normalize(cell);
  if (!/[.,]/.test(text) || isAmbiguousNumber(text)) return undefined;
  if (parseNumber(text, ".") !== undefined) return ".";
  return parseNumber(text, ",") === undefined ? undefined : ",";
}

/**
 * The number in a cell; undefined if it has none.
 *
 * @param presumed the marks that are read as in English in 1.234 or 1,234, if nothing in the file shows their meaning
 */
export function readNumber(
  cell: string,
  field: string,
  decimals: Convention<Decimal>,
  presumed: RegExp | undefined,
): number | Unclear | undefined {
  if (/^-?\d{1,15}$/.test(cell)) return Number(cell);
  // The common case, without the cost of the general one.
  if (isPointDecimal(cell) && decimals.given !== "," && !decimals.contradicts(field, ".")) return Number(cell);
  if (decimals.given !== undefined) return parseNumber(normalize(cell), decimals.given);
  const text = normalize(cell);
  if (isAmbiguousNumber(text)) {
    const decimal = decimals.choose(field, presumed?.test(text) === true ? "." : undefined);
    if (decimal !== undefined) return parseNumber(text, decimal);
    const whole = text.replace(/[.,]/, "");
    return new Unclear(parseNumber(whole, "."), `may be ${whole} or ${text.replace(",", ".")}: ${REMEDY}`);
  }
  const withPoint = parseNumber(text, ".");
  const value = withPoint ?? parseNumber(text, ",");
  if (value === undefined || !/[.,]/.test(text)) return value;
  if (!decimals.contradicts(field, withPoint === undefined ? "," : ".")) return value;
  return new Unclear(value, `has another decimal mark than earlier lines were read with: ${REMEDY}, and import again`);
}

function parseNumber(cell: string, decimal: Decimal): number | undefined {
  const text = cell.replaceAll(SPACES, "");
  const [, sign = "", digits = "", exponent = ""] = NUMBER.exec(text) ?? [];
  if (digits === "") return undefined;
  const [whole = "", fraction = "", ...more] = digits.split(decimal);
  if (more.length > 0 || /\D/.test(fraction) || (/\D/.test(whole) && !GROUPS.test(whole))) return undefined;
  const integer = whole.replaceAll(/\D/g, "").replace(/^0+(?=\d)/, "");
  const value = Number(`${sign}${integer}.${fraction}0${exponent}`);
  // An id of more digits than a number keeps would become another one.
  const isRounded = !Number.isSafeInteger(value) && Number.isInteger(value) && exponent === "";
  return Number.isFinite(value) && !(isRounded && String(Math.abs(value)) !== integer) ? value : undefined;
}
