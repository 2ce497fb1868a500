import { readFile } from "node:fs/promises";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { build, type Plugin } from "vite";
import type { Tab } from "./device.ts";

/** Fails the build when anything in the page's modules needs Node.js. */
const browserOnly: Plugin = {
  name: "browser-only",
  enforce: "pre",
  resolveId(source, importer) {
    if (source.startsWith("node:")) throw new Error(`${importer ?? "the page"} imports ${source}`);
  },
};

/** Lets a page import the first example of a document, as `docs/guides/NAME.md`. */
function documentModule(name: string): Plugin {
  const module = join(import.meta.dirname, `${name}-document.tsx`);
  return {
    name: `${name}-document`,
    enforce: "pre",
    resolveId: (source) => (source === `docs/guides/${name}.md` ? module : undefined),
    async load(id) {
      if (id !== module) return undefined;
      const document = await readFile(join(import.meta.dirname, `../../docs/guides/${name}.md`), "utf8");
      return /^```tsx?\n(.*?)^```$/ms.exec(document)?.[1];
    },
  };
}

/** Bundles a page's program with the built packages, as an application's bundler would. */
export async function bundlePage(entry: string = "page.ts", plugins: readonly Plugin[] = []): Promise<string> {
  const result = await build({
    configFile: false,
    logLevel: "warn",
    root: import.meta.dirname,
    plugins: [browserOnly, documentModule("browser"), documentModule("react"), ...plugins],
    build: {
      write: false,
      minify: false,
      target: "es2022",
      modulePreload: false,
      rolldownOptions: { input: join(import.meta.dirname, entry), output: { codeSplitting: false } },
    },
  });
  if (!("output" in result)) throw new Error("vite gave no single output");
  const [chunk, ...others] = result.output;
  if (others.length > 0) throw new Error(`vite gave ${others.length} more files than one`);
  return chunk.code;
}

/** Serves the page on loopback, and ends with `close`. */
export class PageServer {
  readonly #server: Server;

  constructor(code: string) {
    this.#server = createServer((request, response) => {
      if (request.url === "/page.js") response.setHeader("content-type", "text/javascript").end(code);
      else if (request.url === "/") {
        response.setHeader("content-type", "text/html");
        response.end('<!doctype html><meta charset="utf-8"><script type="module" src="/page.js"></script>');
      } else if (request.url === "/empty") response.setHeader("content-type", "text/html").end("<!doctype html>");
      else response.writeHead(404).end();
    });
  }

  async listen(): Promise<string> {
    await new Promise<void>((resolve) => this.#server.listen(0, "127.0.0.1", resolve));
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}/`;
  }

  async close(): Promise<void> {
    this.#server.closeAllConnections();
    await new Promise((resolve) => this.#server.close(resolve));
  }
}

/**
 * Navigates a tab to an empty page of its `PageServer`, runs `meanwhile`, and goes back. Returns whether the browser
 * restored the page from its back/forward cache, as WebKit does, instead of loading it again.
 */
export async function leaveAndReturn(tab: Tab, meanwhile?: () => Promise<unknown>): Promise<boolean> {
  await tab.goto(await tab.evaluate("(globalThis.hasLeft = true, `${location.origin}/empty`)"));
  await meanwhile?.();
  await tab.back();
  return await tab.evaluate("globalThis.hasLeft === true");
}
