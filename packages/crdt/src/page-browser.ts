/** See `page-node.ts`. */
export const IS_PAGE: boolean = true;

export function detail(_text: string): string | undefined {
  return undefined;
}
