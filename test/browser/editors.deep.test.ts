// Runs the recipes of docs/guides/editors.md, as they are printed, in Chromium.
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { type Level, type Node, createNode, memoryStorage } from "coppice";
import { automergeDoc } from "coppice/automerge";
import { startGateway, webSocketClients } from "coppice/http";
import { yjsDoc } from "coppice/yjs";
import type { Browser, BrowserContext, Page } from "playwright-core";
import type { Plugin } from "vite";
import { afterAll, afterEach, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { NO_CHROMIUM, findChromium, launchBrowser, newDevice } from "./chromium.ts";
import { PageServer, bundlePage } from "./page-server.ts";

const guide = readFileSync(join(import.meta.dirname, "../../docs/guides/editors.md"), "utf8");
const recipes = new Map(
  [...guide.matchAll(/^```tsx?\n\/\/ (\S+)\n(.*?)^```$/gms)].map(([, name = "", code]) => [pathOf(name), code]),
);

function pathOf(name: string): string {
  return join(import.meta.dirname, `recipe-${name}`);
}

/** The page is one script, so it gets no styles, and Automerge's WebAssembly as text. */
const fromGuide: Plugin = {
  name: "recipes",
  enforce: "pre",
  resolveId(source) {
    const { resolve } = createRequire(import.meta.url);
    if (source.startsWith("recipe:")) return pathOf(source.slice("recipe:".length));
    if (source.endsWith(".css")) return `${resolve(source)}?raw`;
    if (source !== "@automerge/automerge") return undefined;
    return join(resolve(source), "../../mjs/entrypoints/fullfat_base64.js");
  },
  load: (id) => recipes.get(id),
};

const TEXT = ".tiptap, .cm-content, .ql-editor, .ProseMirror, [data-lexical-editor]";
const CARETS = ".collaboration-carets__caret, .cm-ySelectionCaret, .bn-collaboration-cursor__base";
/** The editor's text, without the names at other people's cursors. */
const READ = `{
  const copy = document.querySelector(${JSON.stringify(TEXT)})?.cloneNode(true);
  for (const caret of copy?.querySelectorAll(${JSON.stringify(CARETS)}) ?? []) caret.remove();
  copy?.textContent;
}`;

const shows = (page: Page) => expect.poll(() => page.evaluate<string | undefined>(READ));
const mentions = (page: Page) => expect.poll(() => page.textContent("body"));
const saving = (page: Page) => expect.poll(() => page.evaluate("globalThis.saveState?.getSnapshot().status"));
const editable = (page: Page) => expect.poll(() => page.locator(TEXT).getAttribute("contenteditable"));

async function type(page: Page, where: "Home" | "End", text: string): Promise<void> {
  await editable(page).toBe("true");
  await page.locator(TEXT).focus();
  // Editors learn of the selection from an event that follows the key, and may meanwhile restore their own.
  await expect
    .poll(async () => {
      await page.keyboard.press(`Control+${where}`);
      return await page.evaluate(`new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve))).then(() => {
        const [range, { focusNode, focusOffset }] = [new Range(), getSelection()];
        range.selectNodeContents(document.activeElement);
        range.${where === "Home" ? "setEnd" : "setStart"}(focusNode, focusOffset);
        const rest = range.cloneContents();
        for (const caret of rest.querySelectorAll(${JSON.stringify(CARETS)})) caret.remove();
        return rest.textContent;
      })`);
    })
    .toBe("");
  await page.keyboard.insertText(text);
}

const executable = findChromium();
const title = executable === undefined ? `editors (skipped: ${NO_CHROMIUM})` : "editors in Chromium";

describe.skipIf(executable === undefined)(title, { timeout: 600_000 }, () => {
  const types = [yjsDoc(), automergeDoc()];
  const levels = new Map<string, Level>();
  const errors: Error[] = [];
  let browser: Browser;
  let server: Node;
  let address: (editor: string, name: string) => string;

  beforeAll(async () => {
    const files = new PageServer(await bundlePage("editors-page.js", [fromGuide]));
    const { origin } = new URL(await files.listen());
    const clients = webSocketClients();
    server = await createNode({
      types,
      storage: memoryStorage(),
      clients,
      access: { identify: (id) => ({ id }), decide: ({ id }, groups) => groups.map(() => levels.get(id) ?? "write") },
    });
    const gateway = await startGateway({ node: server, types, clients, port: 0, allowOrigins: [origin] });
    address = (editor, name) => `${origin}/#editor=${editor}&name=${name}&server=${gateway.url}/v1/link`;
    browser = await launchBrowser(executable ?? "");
    return async () => void (await Promise.all([files.close(), gateway.close().then(() => server.close())]));
  }, 600_000);
  afterEach(() => {
    levels.clear();
    if (errors.length > 0) throw new AggregateError(errors.splice(0), "a page threw");
  });
  afterAll(() => browser.close());

  async function device(): Promise<BrowserContext> {
    const context = await newDevice(browser);
    onTestFinished(() => context.close());
    context.on("weberror", (event) => errors.push(event.error()));
    return context;
  }

  async function visit(context: BrowserContext, editor: string, name: string): Promise<Page> {
    const page = await context.newPage();
    await page.goto(address(editor, name));
    return page;
  }

  function grant(user: string, level: Level): void {
    levels.set(user, level);
    server.recheckAccess({ user });
  }

  /** Ann creates the document while Bob opens it, and they write at its ends. */
  async function meet(editor: string): Promise<[Page, Page]> {
    const [first, second] = [await device(), await device()];
    const pages = await Promise.all([visit(first, editor, "Ann"), visit(second, editor, "Bob")]);
    const [ann, bob] = pages;
    for (const page of pages) await shows(page).toBe("Untitled");
    await type(ann, "Home", "a");
    await shows(bob).toBe("aUntitled");
    await type(bob, "End", "b");
    await shows(ann).toBe("aUntitledb");
    return pages;
  }

  test.for(["tiptap", "lexical", "codemirror"])("%s keeps its text", async (editor) => {
    const [ann, bob] = await meet(editor);
    await mentions(ann).toContain("Bob");

    await ann.keyboard.press("Control+z");
    for (const page of [ann, bob]) await shows(page).toBe("Untitledb");

    const tab = await visit(bob.context(), editor, "Bob");
    await shows(tab).toBe("Untitledb");
    await bob.context().setOffline(true);
    await saving(tab).toBe("offline");
    await type(tab, "End", "c");
    await shows(bob).toBe("Untitledbc");
    await type(ann, "Home", "d");
    await saving(tab).toBe("offline");
    // The leader goes, and with it the cursor that Ann has seen.
    await bob.close();
    await mentions(ann).not.toContain("Bob");
    await tab.context().setOffline(false);
    for (const page of [ann, tab]) await shows(page).toBe("dUntitledbc");

    await tab.reload();
    await shows(tab).toBe("dUntitledbc");

    // Offline, Bob cannot know that he has become a reader.
    await saving(tab).toBe("saved on the server");
    await tab.context().setOffline(true);
    await saving(tab).toBe("offline");
    grant("Bob", "read");
    await type(tab, "End", "e");
    await tab.context().setOffline(false);
    await editable(tab).toBe("false");
    await type(ann, "Home", "f");
    await shows(tab).toBe("fdUntitledbce");
    grant("Bob", "write");
    await shows(ann).toBe("fdUntitledbce");
    await saving(tab).toBe("saved on the server");

    grant("Bob", "none");
    await mentions(tab).toContain("You may not read");
    await type(ann, "Home", "g");
    grant("Bob", "write");
    await shows(tab).toBe("gfdUntitledbce");
    await type(tab, "End", "h");
    await shows(ann).toBe("gfdUntitledbceh");

    await pasteLarge(editor, tab, ann);
  });

  /** A photo of 20 MB as Base64, or 7 MB of text, which arrives, is undone, and is followed by a keystroke. */
  async function pasteLarge(editor: string, writer: Page, reader: Page): Promise<void> {
    const length = editor === "tiptap" ? 20e6 : 7e6;
    // The undo manager of Yjs joins edits that are less than 500 ms apart.
    await writer.waitForTimeout(1000);
    // Chromium takes long to lay out so much text.
    if (editor === "lexical")
      for (const page of [writer, reader]) await page.addStyleTag({ content: `main p span { display: none }` });
    await writer.evaluate(`{
      const [clipboardData, text] = [new DataTransfer(), "A".repeat(${length})];
      if (${editor === "tiptap"}) clipboardData.setData("text/html", '<img src="data:image/png;base64,' + text + '">');
      else clipboardData.setData("text/plain", text);
      document.activeElement.dispatchEvent(new ClipboardEvent("paste", { clipboardData, bubbles: true, cancelable: true }));
    }`);
    using stored = await server.open(["notes", editor], yjsDoc());
    const content = (): string => JSON.stringify(stored.value());
    await expect.poll(() => content().length).toBeGreaterThan(length);
    await expect
      .poll(() => reader.evaluate(`document.querySelector("main").innerHTML.includes("A".repeat(100))`))
      .toBe(true);
    await saving(writer).toBe("saved on the server");
    await writer.keyboard.press("Control+z");
    await expect.poll(() => content().length).toBeLessThan(1000);
    await writer.addStyleTag({ content: `main p span { display: inline }` });
    await type(writer, "Home", "i");
    await shows(reader).toBe("igfdUntitledbceh");
  }

  test.for(["blocknote", "quill", "automerge"])("%s is shared, and survives a reload", async (editor) => {
    const [ann, bob] = await meet(editor);
    if (editor !== "automerge") await mentions(ann).toContain("Bob");
    await saving(bob).toBe("saved on the server");
    await bob.reload();
    await shows(bob).toBe("aUntitledb");
    grant("Bob", "read");
    await editable(bob).toBe("false");
  });
});
