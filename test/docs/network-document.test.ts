import { mkdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, it } from "vitest";

const root = join(import.meta.dirname, "../..");
const document = await readFile(join(root, "docs", "operations/cluster.md"), "utf8");

it("the snippet of docs/operations/cluster.md makes a transport", async () => {
  const [, snippet = ""] = /^```ts\n(.*?)^```$/ms.exec(document) ?? [];
  const folder = join(import.meta.dirname, "../.tsbuild", `network-document-${process.pid}`);
  await mkdir(folder, { recursive: true });
  try {
    await writeFile(join(folder, "snippet.ts"), `${snippet}\nexport { transport };\n`);
    const { transport } = await import(join(folder, "snippet.ts"));
    expect(transport.addresses()).toEqual([]);
    await transport.stop();
  } finally {
    await rm(folder, { recursive: true });
  }
});
