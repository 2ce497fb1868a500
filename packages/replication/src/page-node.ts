/**
 * Whether this is a browser's bundle. A page has no fleet, no accounts and few groups, so a condition on this constant lets
 * bundlers drop the code for those. `#page` selects the file.
 */
export const IS_PAGE: boolean = false;
