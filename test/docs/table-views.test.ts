import { mkdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { createNode, memoryStorage } from "coppice";
import { TokenStore, type View, startGateway } from "coppice/http";
import { expect, onTestFinished, test } from "vitest";

/** The module that docs/reference/files.md has for a table of a file that other languages read. */
async function viewsOfDocument(folder: string): Promise<readonly View[]> {
  const document = await readFile(join(import.meta.dirname, "../../docs/reference/files.md"), "utf8");
  const path = join(folder, "prices.mjs");
  await writeFile(path, /^```js\n(.*?)^```$/ms.exec(document)?.[1] ?? "");
  const { views } = (await import(pathToFileURL(path).href)) as { readonly views: readonly View[] };
  return views;
}

test("a table is loaded before the server is ready, and again when asked to, or stays as it was", async () => {
  const folder = join(import.meta.dirname, "../.tsbuild", `table-views-${process.pid}`);
  await mkdir(folder, { recursive: true });
  onTestFinished(() => rm(folder, { recursive: true }));
  const file = join(folder, "prices.csv");
  await writeFile(file, "id;price\nnut;0,5\nbolt;2\n");
  await using node = await createNode({ storage: memoryStorage() });
  const tokens = await TokenStore.open(folder);
  const server = await startGateway({ node, types: [], tokens, views: await viewsOfDocument(folder) });
  onTestFinished(() => server.close());
  const token = (await readFile(join(folder, "token"), "utf8")).trim();
  const post = async (path: string, body: object): Promise<{ readonly result?: unknown; readonly code?: string }> => {
    const response = await fetch(new URL(path, server.url), {
      method: "POST",
      headers: { authorization: `Bearer ${token}`, "content-type": "application/json" },
      body: JSON.stringify(body),
    });
    return JSON.parse((await response.text()) || "{}") as { readonly result?: unknown };
  };
  const prices = async (): Promise<unknown> => (await post("/v1/views/prices", { params: ["nut", "bolt"] })).result;
  expect(await prices()).toEqual([
    { id: "nut", price: 0.5 },
    { id: "bolt", price: 2 },
  ]);
  await writeFile(file, "id,price\nnut,0.75\nscrew,?\n");
  expect(await post("/v1/reloads", {})).toMatchObject({ code: "LOAD_FAILED" });
  expect(await prices()).toMatchObject([{ price: 0.5 }, { price: 2 }]);
  await writeFile(file, "id,price\nnut,0.75\n");
  await post("/v1/reloads", {});
  expect(await prices()).toEqual([{ id: "nut", price: 0.75 }, null]);
});
