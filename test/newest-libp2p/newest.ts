// The packages of package.json here, which `npm test` does not install: they are large, and need Node.js 22.
import { readFileSync } from "node:fs";
import { join } from "node:path";

/** The folder where they are installed. `.ci/run` sets it. */
export const NEWEST: string = process.env["COPPICE_NEWEST_LIBP2P"] ?? "";

export const ROOT: string = join(import.meta.dirname, "../..");

/** The JavaScript example of docs/guides/peer-apps.md that mentions a package. */
export function exampleWith(name: string): string {
  const blocks = readFileSync(join(ROOT, "docs/guides/peer-apps.md"), "utf8").matchAll(/^```js\n(.*?)^```$/gms);
  const code = [...blocks].find(([block]) => block.includes(`"${name}"`))?.[1];
  if (code === undefined) throw new Error(`docs/guides/peer-apps.md has no example with ${name}`);
  return code;
}
