/** See `page-node.ts`. */
export const IS_PAGE: boolean = true;

export { sha256 } from "./sha256.ts";
