/**
 * Whether this is a browser's bundle. A condition on this constant lets bundlers drop code that pays only at the rates of
 * servers. `#page` selects the file.
 */
export const IS_PAGE: boolean = false;

/** Marks the cause of an error that only a developer of Coppice can act on. Bundlers drop it from pages. */
export function detail(text: string): string | undefined {
  return text;
}
