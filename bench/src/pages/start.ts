// How much CPU time a page takes to show its rows: at the first visit, and from IndexedDB while the server is away.
import { webSocketClients } from "@coppice/replication/http";
import { createNode, memoryStorage } from "coppice";
import { defineTable, openTable, unchecked } from "coppice/collections";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Figure, median } from "../replication/figure.ts";
import { type Issue, issues } from "./issues.ts";
import { PROGRAMS } from "./programs.ts";
import { type Tools, type Visit, findChromium } from "./tools.ts";

type Page = keyof typeof PROGRAMS;

export interface StartOptions {
  readonly rows: number;
  readonly rounds: number;
  readonly until: keyof Visit;
  /** The goal of the page with tabs. */
  readonly goal: { readonly ratio: number; readonly of: Page };
}

const PAGES = Object.keys(PROGRAMS) as Page[];
const VISITS = ["first visit", "from IndexedDB"] as const;

export async function start(tools: Tools, { rows, rounds, until, goal }: StartOptions): Promise<Figure[]> {
  const site = await serve(tools, issues(rows));
  const directory = await mkdtemp(join(tmpdir(), "coppice-bench-"));
  const browser = await tools.startBrowser(findChromium(), directory);
  const times = new Map<string, number[]>();
  try {
    for (let round = 0; round < rounds; round++)
      for (const page of PAGES)
        for (const visit of VISITS) {
          const url = site.urlOf(page, `${page}-${round}`, visit === "first visit");
          times.set(page + visit, [...(times.get(page + visit) ?? []), (await browser.visit(url))[until]]);
        }
  } finally {
    await browser.close();
    await site.close();
    await rm(directory, { recursive: true, force: true });
  }
  return VISITS.flatMap((visit) => {
    const valueOf = (page: Page): number => median(times.get(page + visit) ?? []);
    const name = `${until === "firstRowMs" ? "the first of" : "all"} ${rows} rows, ${visit}`;
    const other = { name: goal.of, value: valueOf(goal.of) };
    return PAGES.map((page): Figure => {
      const figure = { name, value: valueOf(page), unit: "ms", measures: `system: ${page}` } as const;
      const isMet = figure.value <= goal.ratio * other.value;
      return page === "coppice-tabs" ? { ...figure, other, goal: { text: `<= ${goal.ratio} x`, isMet } } : figure;
    });
  });
}

interface Site {
  urlOf(page: Page, database: string, isOnline: boolean): string;
  close(): Promise<void>;
}

/** Serves the pages, and the same rows from both systems. */
async function serve(tools: Tools, rows: readonly Issue[]): Promise<Site> {
  const scripts = new Map<string | undefined, string>();
  for (const page of PAGES) scripts.set(`/${page}.js`, (await tools.bundle(PROGRAMS[page])).join(""));
  const server = createServer(({ url = "" }, response) => {
    const script = scripts.get(url);
    response.setHeader("content-type", script === undefined ? "text/html" : "text/javascript");
    response.end(script ?? `<body><script type="module" src="${url.split("?")[0]}.js"></script>`);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const host = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const definition = defineTable({ name: "issues", key: "id", schema: unchecked<Issue>() });
  const node = await createNode({
    types: [definition.type],
    storage: memoryStorage(),
    clients: webSocketClients().attach(server),
    access: { identify: (id) => ({ id, rules: { write: [["issues"]] } }) },
  });
  const table = await openTable(node, definition);
  await table.putAll(rows);
  await node.snapshot();
  table.close();
  const yjs = await tools.serveYjs(`issues${rows.length}`, rows);
  return {
    urlOf(page, database, isOnline) {
      const online = page === "yjs" ? yjs.address : `ws://${host}/v1/link`;
      const query = { server: isOnline ? online : `ws://${host}/away`, database, count: String(rows.length) };
      return `http://${host}/${page}?${new URLSearchParams(query).toString()}`;
    },
    async close() {
      yjs.close();
      await node.close();
      server.close();
    },
  };
}
