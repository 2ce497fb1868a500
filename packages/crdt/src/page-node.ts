/**
 * Whether this is a browser's bundle. A condition on this constant lets bundlers drop code that pays only at the rates of
 * servers. `#page` selects the file.
 */
export const IS_PAGE: boolean = false;
