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

/** Throws `TypeError` for an option that is set to none of its choices. */
export function checkChoice(name: string, value: unknown, choices: readonly string[]): void {
  if (value === undefined || choices.includes(value as string)) return;
  throw new TypeError(`${name} must be "${choices.join('" or "')}", not ${JSON.stringify(value)}`);
}
