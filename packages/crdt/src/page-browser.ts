/** See `page-node.ts`. */
export const IS_PAGE: boolean = true;
