/**
 * Whether this is a browser's bundle. A page has no fleet, no accounts and few groups, so a condition on this constant lets
 * bundlers drop the code for those. `#page` selects the file.
 */
export const IS_PAGE: boolean = false;

/** Marks the cause of an error that only a developer of Coppice can act on. Bundlers drop it from pages. */
export function detail(text: string): string | undefined {
  return text;
}
