declare module "docs/guides/browser.md" {
  import type { AnyCrdtType, Node } from "coppice";

  export function startPage(types: AnyCrdtType[], server: string, user: string, credential: string): Promise<Node>;
}
