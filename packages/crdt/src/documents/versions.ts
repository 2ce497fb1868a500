// How a document records which versions of an editor may write to it.

/**
 * The root entry of a document that says: only this version and later ones may write. Each has a name of its own, so none is overwritten.
 *
 * @internal For the other packages of this project.
 */
export function stampName(writableFrom: number): string {
  return `${STAMP}${writableFrom}`;
}

const STAMP = "coppice.writableFrom.";

/**
 * The lowest version that may write to a document with these root entries.
 *
 * @internal For the other packages of this project.
 */
export function requiredVersion(names: Iterable<string>): number {
  let required = 1;
  for (const name of names)
    if (name.startsWith(STAMP)) required = Math.max(required, Number(name.slice(STAMP.length)) || 1);
  return required;
}

/** @internal For the other packages of this project. */
export function tooOld(required: number, version: number): string {
  return `a newer editor wrote this document and requires version ${required} or later for writes: this is version ${version}; update the application`;
}

/** The part of a `Y.Doc` that holds its stamps. Yjs is optional, so this module does not import it. */
interface Roots {
  readonly share: ReadonlyMap<string, { readonly _map: ReadonlyMap<string, { readonly deleted: boolean }> }>;
}

/**
 * The names of the version stamps that count. Yjs cannot delete a root, so a stamp ends when its map is cleared.
 *
 * @internal For the other packages of this project.
 */
export function filledStamps(doc: Roots): string[] {
  const isFilled = (name: string): boolean =>
    [...(doc.share.get(name)?._map.values() ?? [])].some(({ deleted }) => !deleted);
  return [...doc.share.keys()].filter((name) => requiredVersion([name]) > 1 && isFilled(name));
}
