// Vite and the server of y-websocket, for the benchmark `pages`.
import { join } from "node:path";
import { getYDoc, setupWSConnection } from "@y/websocket-server/utils";
import { build } from "vite";
import { listen } from "../listen.mjs";

/** @type {import("../../src/pages/tools.ts").Tools} */
export const tools = {
  async bundle(program, postBanner) {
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
      build: { write: false, rolldownOptions: { input, output: { postBanner } } },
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
};
