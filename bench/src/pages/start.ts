// How much CPU time a page takes to show its rows: at the first visit, and from IndexedDB while the server is away.
import { webSocketClients } from "@coppice/replication/http";
import { createNode, memoryStorage } from "coppice";
import { defineTable, openTable, unchecked } from "coppice/collections";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { type Figure, median } from "../replication/figure.ts";
import { Chromium, cpuMsUntil } from "./chromium.ts";
import { type Issue, issues } from "./issues.ts";
import { PROGRAMS } from "./programs.ts";
import type { Tools } from "./tools.ts";

/** The page with tabs again, built with the setting of the tutorial. Its compilation moves to other threads, which are not counted. */
const HINTED = "coppice-tabs-hint";
const COMPILE_HINT = "//# allFunctionsCalledOnLoad";

type Page = keyof typeof PROGRAMS | typeof HINTED;

export interface StartOptions {
  readonly rows: number;
  readonly rounds: number;
  readonly until: "first row" | "all rows";
  /** The goal of the page with tabs. */
  readonly goal: { readonly ratio: number; readonly of: Page };
}

const PAGES = [...Object.keys(PROGRAMS), HINTED] as Page[];
const VISITS = ["first visit", "from IndexedDB"] as const;

export async function start(tools: Tools, { rows, rounds, until, goal }: StartOptions): Promise<Figure[]> {
  const site = await serve(tools, issues(rows));
  const browser = new Chromium();
  const visits = Array.from({ length: rounds }).flatMap((_, round) =>
    PAGES.flatMap((page) => VISITS.map((visit) => ({ page, visit, database: `${page}-${round}` }))),
  );
  let times: number[];
  try {
    const events = await browser.trace(async () => {
      for (const { page, visit, database } of visits)
        await browser.visit(site.urlOf(page, database, visit === "first visit"), site.stored());
    });
    times = cpuMsUntil(events, until);
    if (times.length !== visits.length) throw new Error(`the trace has ${times.length} of ${visits.length} visits`);
  } finally {
    await browser.close();
    await site.close();
  }
  return VISITS.flatMap((visit) => {
    const valueOf = (page: Page): number =>
      median(times.filter((_, index) => visits[index]?.page === page && visits[index].visit === visit));
    const name = `${until === "first row" ? "the first of" : "all"} ${rows} rows, ${visit}`;
    const other = { name: goal.of, value: valueOf(goal.of) };
    return PAGES.map((page): Figure => {
      const figure = { name, value: valueOf(page), unit: "ms", measures: `system: ${page}` } as const;
      const isMet = figure.value <= goal.ratio * other.value;
      return page.startsWith("coppice-tabs")
        ? { ...figure, other, goal: { text: `<= ${goal.ratio} x`, isMet } }
        : figure;
    });
  });
}

interface Site {
  urlOf(page: Page, database: string, isOnline: boolean): string;
  /** Resolves when the next page has shown and stored all rows. */
  stored(): Promise<unknown>;
  close(): Promise<void>;
}

/** Serves the pages, and the same rows from both systems. */
async function serve(tools: Tools, rows: readonly Issue[]): Promise<Site> {
  const scripts = new Map<string | undefined, string>();
  for (const page of PAGES) {
    const chunks =
      page === HINTED ? tools.bundle(PROGRAMS["coppice-tabs"], COMPILE_HINT) : tools.bundle(PROGRAMS[page]);
    scripts.set(`/${page}.js`, (await chunks).join(""));
  }
  const server = createServer(({ url = "" }, response) => {
    if (url === "/stored") server.emit("stored");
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
    stored: () => once(server, "stored", { signal: AbortSignal.timeout(120_000) }),
    async close() {
      yjs.close();
      await node.close();
      server.close();
    },
  };
}
