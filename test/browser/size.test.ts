// What a page downloads, as Vite bundles it by default. Code that only members need stays out of it behind `MemberProtocol`,
// `NodeServices` and `createGroupStore`: see docs/internals/architecture.md.
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { build } from "vite";
import { expect, it } from "vitest";

const PAGE = `
import { createClient, lwwMap, orSet, pnCounter } from "coppice";
import { levelStorage } from "coppice/level";
import { webSocketTransport } from "coppice/websocket";
console.log(createClient, lwwMap, orSet, pnCounter, levelStorage, webSocketTransport);
`;
const CLIENT = `
import { createClient } from "coppice";
import { levelStorage } from "coppice/level";
import { webSocketTransport } from "coppice/websocket";
console.log(createClient, levelStorage, webSocketTransport);
`;
const TABS = `
import { saveState } from "coppice";
import { sharedTabs } from "coppice/tabs";
console.log(saveState, sharedTabs);
`;
const MAP = `
import { lwwMap } from "coppice";
console.log(lwwMap);
`;
const TABLE = `
import { defineTable, openTable, unchecked } from "coppice/collections";
console.log(defineTable, openTable, unchecked);
`;
const YJS = `
import { awareness, yjsDoc } from "coppice/yjs";
console.log(awareness, yjsDoc);
`;
const SEALED = `
import { createKey, createKeyRing, reseal, sealStatus, sealed } from "coppice/sealed";
console.log(createKey, createKeyRing, reseal, sealStatus, sealed);
`;

/** Gzipped bytes of a program with all its chunks: a page that starts offline needs every one. */
async function downloadOf(program: string): Promise<number> {
  return (await chunksOf(program)).reduce((sum, code) => sum + gzipSync(code, { level: 9 }).length, 0);
}

async function chunksOf(program: string): Promise<string[]> {
  const input = join(import.meta.dirname, "sized-page.js");
  const result = await build({
    configFile: false,
    logLevel: "error",
    root: import.meta.dirname,
    plugins: [
      {
        name: "program",
        resolveId: (id) => (id === input ? id : undefined),
        load: (id) => (id === input ? program : undefined),
      },
    ],
    build: { write: false, rolldownOptions: { input } },
  });
  if (!("output" in result)) throw new Error("vite gave no single output");
  return result.output.flatMap((file) => (file.type === "chunk" ? file.code : []));
}

it.for([
  { what: "types, node, IndexedDB and the WebSocket link", program: PAGE, kilobytes: 128 },
  { what: "these with shared tabs and the save state", program: PAGE + TABS, kilobytes: 138 },
])("$what are below $kilobytes kB gzipped", async ({ program, kilobytes }, { annotate }) => {
  const bytes = await downloadOf(program);
  await annotate(`${bytes} bytes`);
  expect(bytes).toBeLessThan(kilobytes * 1000);
});

it.for([
  { what: "one map", program: CLIENT + MAP, kilobytes: 123 },
  { what: "a table and tabs", program: CLIENT + TABS + TABLE, kilobytes: 168.5 },
  { what: "a Yjs document, cursors and tabs", program: CLIENT + TABS + YJS, kilobytes: 157 },
])("a page with $what is below $kilobytes kB gzipped", async ({ program, kilobytes }, { annotate }) => {
  const bytes = await downloadOf(program);
  await annotate(`${bytes} bytes`);
  expect(bytes).toBeLessThan(kilobytes * 1000);
});

it("encryption adds less than 13.5 kB", { tags: "deep" }, async ({ annotate }) => {
  const added = (await downloadOf(PAGE + SEALED)) - (await downloadOf(PAGE));
  await annotate(`${added} bytes`);
  expect(added).toBeLessThan(13_500);
});

it("only a page that imports inspect loads it", async () => {
  const INSPECT = 'import { inspect } from "coppice"; console.log(inspect);';
  expect((await chunksOf(CLIENT + TABS)).join()).not.toContain("waitingFor:");
  expect((await chunksOf(CLIENT + TABS + INSPECT)).join()).toContain("waitingFor:");
});
