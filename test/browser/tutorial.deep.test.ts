// Follows docs/start/tutorial.md: writes the files of each step, compiles them, and does in Chromium what its text says.
import { execFile } from "node:child_process";
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import type { Browser, BrowserContext, Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { findChromium, launchBrowser, newDevice } from "./chromium.ts";
import { ServerProcess } from "./server-process.ts";
import { unusedPort } from "../support/ports.ts";

const executable = findChromium();
const repository = join(import.meta.dirname, "../..");
const tutorial = readFileSync(join(repository, "docs/start/tutorial.md"), "utf8");
const [introduction = "", ...steps] = tutorial.split(/^## /m);
const TOKEN = "t".repeat(16);
const ENVIRONMENT = { NODE_ENV: "development", NO_COLOR: "1", DASHBOARD_TOKEN: TOKEN };

it("the tutorial has no casts", () => {
  const code = Array.from(tutorial.matchAll(/^```tsx?\n(.*?)^```$/gms), ([, block]) => block).join("");
  expect(code.replaceAll(/\/\/.*|import \* as/g, "").match(/\bas\b|\bany\b|[\w)\]]!(?!=)/g)).toBeNull();
  expect(tutorial).not.toContain("@ts-");
});

// Each step runs the compiler and Vite, which take minutes on a busy machine, and needs the steps before it.
describe.skipIf(executable === undefined)("the tutorial", { timeout: 600_000 }, () => {
  let root: string;
  let port: number;
  let server: ServerProcess;
  let browser: Browser;
  let ann: Page;
  let other: Page;

  function place(name: string): string {
    mkdirSync(dirname(join(root, name)), { recursive: true });
    return join(root, name);
  }

  function edit(name: string, from: string | RegExp, to: string): void {
    writeFileSync(place(name), readFileSync(place(name), "utf8").replace(from, to));
  }

  async function run(program: string, ...args: string[]): Promise<void> {
    await promisify(execFile)(program, args, { cwd: root, env: { ...process.env, NODE_ENV: "production" } }).catch(
      (error: Error & { stdout: string }) => Promise.reject(new Error(error.message + error.stdout)),
    );
  }

  async function follow(step: number): Promise<void> {
    const text = (steps[step - 1] ?? "").replaceAll("192.168.1.20", "127.0.0.1").replaceAll(":5173", `:${port}`);
    for (const [, code = "", verb, name = ""] of text.matchAll(
      /^```\w+\n((?:\/\/|<!--) (add to |in )?([\w./]+).*?)^```$/gms,
    )) {
      if (verb === "in ") edit(name, /^(clients\.attach| +const add ).*/m, code);
      else writeFileSync(place(name), code, { flag: verb === undefined ? "w" : "a" });
    }
    await run(process.execPath, "node_modules/typescript/bin/tsc");
  }

  async function restart(...args: string[]): Promise<void> {
    await server.kill();
    await server.start(...args);
  }

  const newPage = async (context?: BrowserContext): Promise<Page> =>
    await (context ?? (await newDevice(browser))).newPage();
  const shown = (page: Page, selector: string) => () => page.textContent(selector);

  /** Changes a component, and checks that the page shows it without a reload. */
  async function reloadHot(page: Page, from: string, to: string): Promise<void> {
    await page.evaluate("window.isSamePage = true");
    edit("list.tsx", from, to);
    await expect.poll(shown(page, "button")).toBe(to);
    expect(await page.evaluate("window.isSamePage")).toBe(true);
  }

  beforeAll(async () => {
    root = mkdtempSync(join(tmpdir(), "coppice-tutorial-"));
    port = await unusedPort();
    writeFileSync(place("package.json"), '{ "type": "module" }');
    for (const name of ["coppice", ...(/npm install (.*?)```/s.exec(introduction)?.[1]?.match(/[^\s\\]+/g) ?? [])]) {
      const found = ["examples/notes", "test", "."]
        .map((folder) => join(repository, folder, "node_modules", name))
        .find(existsSync);
      symlinkSync(realpathSync(found ?? name), place(`node_modules/${name}`));
    }
    server = new ServerProcess(["build/server.js"], root, ENVIRONMENT);
    server.url = `http://localhost:${port}/`;
    browser = await launchBrowser(executable ?? "");
    [ann, other] = [await newPage(), await newPage()];
  });

  afterAll(async () => {
    await Promise.all([browser?.close(), server?.kill()]);
    rmSync(root, { recursive: true });
  });

  it("1: tabs share a list", async ({ onTestFinished }) => {
    await follow(1);
    // The server of the next step gets the same port, and so the same storage in the browser.
    const vite = new ServerProcess(["node_modules/vite/bin/vite.js", "--port", String(port)], root, ENVIRONMENT);
    onTestFinished(() => vite.kill());
    await vite.start();
    const tab = await newPage(ann.context());
    for (const page of [ann, tab]) await page.goto(vite.url);
    await tab.click("button");
    await tab.fill("input", "Shopping");
    await expect.poll(() => ann.inputValue("input")).toBe("Shopping");
    await tab.close();
    await ann.reload();
    expect([await ann.inputValue("input"), await ann.textContent("output")]).toEqual(["Shopping", "offline"]);
    await reloadHot(ann, "New note", "Add a note");
    await ann.goto("about:blank");
  });

  it("2: another browser has the list, and hot reloading still works", async () => {
    await follow(2);
    await server.start();
    for (const page of [ann, other]) await page.goto(server.url);
    await expect.poll(() => other.inputValue("input")).toBe("Shopping");
    await reloadHot(ann, "Add a note", "New note");
    await ann.fill("input", "Plans");
    await expect.poll(() => other.inputValue("input")).toBe("Plans");
    await expect.poll(shown(ann, "output")).toBe("saved on the server");
  });

  // Vite reloads open pages when it finds new dependencies, and when its server returns, which would interrupt the test's actions.
  async function leave(): Promise<string> {
    const url = ann.url();
    for (const page of [ann, other]) await page.goto("about:blank");
    return url;
  }

  it("3: text and cursor are in the other editor", async () => {
    await leave();
    await follow(3);
    await restart();
    for (const page of [ann, other]) {
      await page.goto(server.url);
      await page.click("a");
    }
    await ann.click(".tiptap[contenteditable=true]");
    await ann.keyboard.type("**Hello** you");
    await expect.poll(shown(other, "strong")).toBe("Hello");
    await expect.poll(shown(other, ".collaboration-carets__label")).toBe("ann");
  });

  it("4: a guest edits until his name is removed", async () => {
    const url = await leave();
    await follow(4);
    await restart();
    await ann.goto(url);
    await ann.fill("[placeholder=guest]", "bob");
    await expect.poll(shown(ann, "output")).toBe("saved on the server");
    await other.goto(url.replace(/ann$/, "bob"));
    await other.click(".tiptap[contenteditable=true] p:has(strong)");
    await other.keyboard.insertText(" two");
    await expect.poll(shown(ann, "main")).toContain("two");
    await ann.fill("[placeholder=guest]", "");
    await expect.poll(shown(other, "main")).toBe("You may not read this note.");
  });

  it("5: the dashboard has the rows, and inspect says what a write waits for", async () => {
    const url = await leave();
    await follow(5);
    await restart();
    // Vite prints its address before the dashboard is mounted.
    await expect.poll(async () => (await fetch(`${server.url}coppice/`)).text()).toContain("<title>Coppice");
    await other.goto(`${server.url}coppice/#/group/notes%2Fann`);
    await other.fill("#token", TOKEN);
    await other.keyboard.press("Enter");
    await expect.poll(shown(other, ".rows")).toContain("Plans");
    await ann.goto(url);
    await expect.poll(shown(ann, "output")).toBe("saved on the server");
    await server.kill();
    await ann.fill("input", "Later");
    await expect.poll(shown(ann, "output")).toBe("offline");
    const rows = await ann.evaluate("new Promise((resolve) => { console.table = resolve; showGroups(); })");
    expect(rows).toContainEqual(expect.objectContaining({ group: "notes/ann", unsent: 1, waitingFor: "connection" }));
  });

  it("6: the page starts without the server", async () => {
    const url = await leave();
    await follow(6);
    await run(process.execPath, "node_modules/vite/bin/vite.js", "build");
    await restart("--built");
    await ann.goto(url);
    await ann.evaluate("navigator.serviceWorker.ready");
    await server.kill();
    await ann.reload();
    await expect.poll(shown(ann, "main")).toContain("Hello");
    await ann.fill("input", "Written offline");
    await expect.poll(shown(ann, "output")).toBe("offline");
    await server.start("--built");
    await other.goto(server.url);
    await expect.poll(() => other.inputValue("input")).toBe("Written offline");
  });

  describe("in an ordinary week", () => {
    const EDITOR = ".tiptap[contenteditable=true]";
    let laptop: Page;
    let phone: Page;
    let url: string;

    async function type(page: Page, text: string): Promise<void> {
      await page.click(EDITOR);
      await page.keyboard.insertText(text);
    }

    /** Writes a note, and returns its address. */
    async function write(page: Page, title: string, text: string): Promise<string> {
      await page.click("button");
      await page.fill('[placeholder=title][value=""]', title);
      await expect.poll(shown(page, "output")).not.toBe("saving");
      await Promise.all([page.waitForEvent("load"), page.click(`p:has([value=${title}]) a`)]);
      await type(page, text);
      return page.url();
    }

    it("a first visit offline shows no editor, and a note that is made offline arrives", async () => {
      await leave();
      [laptop, phone] = [await newPage(), await newPage()];
      for (const page of [laptop, phone]) await page.goto(`${server.url}?user=cat`);
      url = await write(laptop, "Report", "Monday");
      await expect.poll(shown(laptop, "output")).toBe("saved on the server");
      await expect.poll(() => phone.inputValue("input")).toBe("Report");
      await phone.evaluate("navigator.serviceWorker.ready");
      await server.kill();
      const made = await write(phone, "Train", "Tuesday");
      await expect.poll(shown(phone, "output")).toBe("offline");
      await phone.goto(url);
      await expect.poll(shown(phone, "main")).toBe("This note has not reached this device yet.");
      await server.start("--built");
      await expect.poll(shown(phone, EDITOR)).toContain("Monday");
      await laptop.goto(made);
      await expect.poll(shown(laptop, EDITOR)).toContain("Tuesday");
    });

    it("a second user of the same browser gets only what is shared", async () => {
      await laptop.goto(url);
      const dan = await newPage(laptop.context());
      await dan.goto(url.replace(/cat$/, "dan"));
      await expect.poll(shown(dan, "main")).toBe("You may not read this note.");
      await laptop.fill("p:has([value=Report]) [placeholder=guest]", "dan");
      await type(dan, "Wednesday");
      await expect.poll(shown(laptop, EDITOR)).toContain("Wednesday");
      expect(await dan.locator("nav p").count()).toBe(0);
      await dan.close();
    });

    it("yesterday's tab saves with the login of a new version, which then locks its editor", async ({
      onTestFinished,
    }) => {
      // The new version has a newer editor, and its server has ended the earlier sessions.
      edit("text.tsx", "{ create: false }", "{ create: false, version: 2, writableFrom: 2 }");
      edit("client.ts", "credential: user", 'credential: "2" + user');
      onTestFinished(() => edit("client.ts", '"2" + user', "user"));
      edit("build/access.js", "identify(name) {", '$& if (name[0] !== "2") return; name = name.slice(1);');
      await run(process.execPath, "node_modules/vite/bin/vite.js", "build");
      const refused = laptop.waitForEvent("console", (message) => message.text().includes("CREDENTIAL_REFUSED"));
      await Promise.all([refused, restart("--built")]);
      await type(laptop, "Thursday");
      const today = await newPage(laptop.context());
      await today.goto(url);
      await expect.poll(shown(today, EDITOR)).toContain("Thursday");
      await type(today, "Friday");
      await expect.poll(shown(laptop, ".tiptap[contenteditable=false]")).toContain("Friday");
      await phone.reload();
      for (const day of ["Monday", "Wednesday", "Thursday", "Friday"])
        await expect.poll(shown(phone, EDITOR)).toContain(day);
      for (const page of [laptop, today]) await expect.poll(shown(page, "output")).toBe("saved on the server");
      for (const page of [laptop, phone]) await page.context().close();
    });
  });

  it("7: a page connects over HTTPS", async () => {
    await leave();
    await follow(7);
    const certificate = "req -x509 -newkey rsa:2048 -nodes -keyout key.pem -out cert.pem -subj /CN=127.0.0.1";
    await run("openssl", ...certificate.split(" "));
    await restart();
    const phone = await newPage(await newDevice(browser, { ignoreHTTPSErrors: true }));
    await phone.goto(`https://127.0.0.1:${port}/`);
    await expect.poll(() => phone.inputValue("input")).toBe("Written offline");
    expect([steps.length, server.errors]).toEqual([7, ""]);
  });
});
