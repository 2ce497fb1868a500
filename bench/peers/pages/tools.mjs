// Vite, Chromium and the server of y-websocket, for the benchmark `pages`.
import { once } from "node:events";
import { join } from "node:path";
import { getYDoc, setupWSConnection } from "@y/websocket-server/utils";
import { chromium } from "playwright-core";
import { build } from "vite";
import { listen } from "../listen.mjs";

const QUIET = [
  "--no-sandbox",
  "--disable-gpu",
  "--disable-quic",
  "--no-first-run",
  "--disable-background-networking",
  "--disable-component-update",
  "--disable-sync",
  "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
];

/** @type {import("../../src/pages/tools.ts").Tools} */
export const tools = {
  async bundle(program) {
    const input = join(import.meta.dirname, "page.js");
    const plugin = {
      name: "program",
      resolveId: (id) => (id === input ? id : undefined),
      load: (id) => (id === input ? program : undefined),
    };
    const { output } = await build({
      configFile: false,
      logLevel: "error",
      root: import.meta.dirname,
      plugins: [plugin],
      build: { write: false, rolldownOptions: { input } },
    });
    return output.filter(({ type }) => type === "chunk").map(({ code }) => code);
  },
  async serveYjs(name, rows) {
    const document = getYDoc(name);
    document.transact(() => rows.forEach((row) => document.getMap("rows").set(row.id, row)));
    const { server, address } = await listen();
    server.on("connection", setupWSConnection);
    return { address, close: () => (document.destroy(), server.close()) };
  },
  async startBrowser(executablePath, directory) {
    const context = await chromium.launchPersistentContext(directory, { executablePath, args: QUIET });
    return { visit: (url) => visit(context, url), close: () => context.close() };
  },
};

async function visit(context, url) {
  const page = await context.newPage();
  const failed = once(page, "pageerror").then(([error]) => Promise.reject(error));
  const [devtools, events] = [await context.newCDPSession(page), []];
  devtools.on("Tracing.dataCollected", ({ value }) => value.forEach((event) => events.push(event)));
  await devtools.send("Tracing.start", {
    traceConfig: { includedCategories: ["toplevel", "blink.user_timing"], excludedCategories: ["*"] },
  });
  // Polling would run in the page, and count as its time.
  const done = page.waitForEvent("console", { predicate: (message) => message.text() === "stored", timeout: 120_000 });
  await page.goto(url, { waitUntil: "commit" });
  await Promise.race([done, failed]);
  await Promise.all([once(devtools, "Tracing.tracingComplete"), devtools.send("Tracing.end")]);
  await page.close();
  return { firstRowMs: cpuMsUntil(events, "first row"), allRowsMs: cpuMsUntil(events, "all rows") };
}

/** The CPU time of the page's main thread, up to the end of the task that has set a mark. */
function cpuMsUntil(events, name) {
  const { pid, tid, ts } = events.find((event) => event.name === name);
  const tasks = events.filter((event) => event.pid === pid && event.tid === tid && event.name.endsWith("RunTask"));
  return tasks.reduce((sum, task) => sum + (task.ts <= ts ? (task.tdur ?? 0) : 0), 0) / 1000;
}
