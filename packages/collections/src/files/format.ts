/** The format of a file of rows. */
export type FileFormat = "csv" | "jsonl" | "json";

const FORMATS: ReadonlyMap<string, FileFormat> = new Map([
  ["csv", "csv"],
  ["tsv", "csv"],
  ["txt", "csv"],
  ["json", "json"],
  ["jsonl", "jsonl"],
  ["ndjson", "jsonl"],
]);

/** The format of a file: the one that is given, or what its name says. Throws `TypeError` for neither. */
export function formatOf(name: string, format: FileFormat | undefined): FileFormat {
  const found = format ?? FORMATS.get(/[^.]*$/.exec(name.toLowerCase())?.[0] ?? "");
  if (found === "csv" || found === "jsonl" || found === "json") return found;
  throw new TypeError(`cannot infer the format of ${name}: pass the option format, "csv", "jsonl" or "json"`);
}

/** Throws `TypeError` for options of CSV with which a file could not be read unambiguously. */
export function checkCsvOptions(options: {
  readonly delimiter?: unknown;
  readonly decimal?: unknown;
  readonly nullValue?: unknown;
}): void {
  const { delimiter = ",", decimal, nullValue = "" } = options;
  if (typeof delimiter !== "string" || !/^[^"\r\n\u{feff}]+$/u.test(delimiter)) {
    throw new TypeError("delimiter must be a non-empty string without quotation marks and line breaks");
  }
  checkChoice("decimal", decimal, [".", ","]);
  if (typeof nullValue !== "string" || /["\s]/.test(nullValue) || nullValue.includes(delimiter.trim() || delimiter)) {
    throw new TypeError("nullValue must be a string without quotation marks, white space and the delimiter");
  }
}

/** Throws `TypeError` for an invalid option about the place of the rows, or one that the format does not have. */
export function checkLayout(
  format: FileFormat,
  options: { readonly columns?: unknown; readonly fromLine?: unknown; readonly arrayAt?: unknown },
): void {
  const { columns, fromLine = 1, arrayAt } = options;
  for (const [name, needed] of [
    ["columns", "csv"],
    ["fromLine", "csv"],
    ["arrayAt", "json"],
  ] as const)
    if (options[name] !== undefined && format !== needed)
      throw new TypeError(`${name} is an option of the format "${needed}", but the file is read as "${format}"`);
  const names = Array.isArray(columns) ? [...(columns as unknown[])].filter((name) => name !== "") : [];
  const areNames = names.length > 0 && names.every((name) => typeof name === "string");
  if (columns !== undefined && (!areNames || new Set(names).size < names.length))
    throw new TypeError('columns must be a list of different names, with "" for a column to ignore');
  if (!Number.isSafeInteger(fromLine) || (fromLine as number) < 1)
    throw new TypeError("fromLine must be a positive integer");
  if (arrayAt !== undefined && (typeof arrayAt !== "string" || arrayAt === ""))
    throw new TypeError('arrayAt must be a name such as "data", or a path such as "result.items"');
}

/** Throws `TypeError` for an option that is set to none of its choices. */
export function checkChoice(name: string, value: unknown, choices: readonly string[]): void {
  if (value === undefined || choices.includes(value as string)) return;
  throw new TypeError(`${name} must be "${choices.join('" or "')}", not ${JSON.stringify(value)}`);
}
