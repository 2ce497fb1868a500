// The options `version` and `writableFrom` of documents.

/** Protects content from editors that are too old to understand it. */
export interface DocumentVersionOptions {
  /** The version of the editor's schema, from 1 on. Default 1. */
  readonly version?: number;
  /** The lowest version that may write to documents that this version has written to. Default 1. */
  readonly writableFrom?: number;
}

/** Fills in the defaults. Throws `RangeError`. */
export function checkVersions({
  version = 1,
  writableFrom = 1,
}: DocumentVersionOptions): Required<DocumentVersionOptions> {
  if ([version, writableFrom].every(Number.isSafeInteger) && writableFrom >= 1 && writableFrom <= version)
    return { version, writableFrom };
  throw new RangeError("the version of a schema must be a positive integer, and writableFrom must not exceed it");
}

/** The root entry of a document that says: only this version and later ones may write. Each has a name of its own, so none is overwritten. */
export function stampName(writableFrom: number): string {
  return `${STAMP}${writableFrom}`;
}

const STAMP = "coppice.writableFrom.";

/** The lowest version that may write to a document with these root entries. */
export function requiredVersion(names: Iterable<string>): number {
  let required = 1;
  for (const name of names)
    if (name.startsWith(STAMP)) required = Math.max(required, Number(name.slice(STAMP.length)) || 1);
  return required;
}

export function tooOld(required: number, version: number): string {
  return `a newer editor wrote this document and requires version ${required} or later for writes: this is version ${version}; update the application`;
}
