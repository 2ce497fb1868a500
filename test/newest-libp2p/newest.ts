// The packages of package.json here, which `npm test` does not install: they are large.
import { join } from "node:path";
import { runnableFilesOf } from "../support/snippets.ts";

/** The folder where they are installed. `npm run explore` sets it. */
export const NEWEST: string = process.env["COPPICE_NEWEST_LIBP2P"] ?? "";

export const ROOT: string = join(import.meta.dirname, "../..");

const examples = await runnableFilesOf("docs/guides/own-libp2p.md");

/** As JavaScript, the example of docs/guides/own-libp2p.md that mentions a package. */
export function exampleWith(name: string): string {
  const code = [...examples.values()].find((block) => block.includes(`"${name}"`));
  if (code === undefined) throw new Error(`docs/guides/own-libp2p.md has no example with ${name}`);
  return code;
}
