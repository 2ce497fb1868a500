import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Browser, type BrowserContext, type Page, chromium } from "playwright-core";
import { removeDirectory } from "../support/temporary.ts";
import { ACTION_TIMEOUT_MS, type Device, type Tab, findProgram } from "./device.ts";
import { missingFeatures, removeFeatures } from "./oldest-browsers.ts";
import { startDevice } from "./start-device.ts";

const NAMES = ["chromium", "chromium-browser", "google-chrome-stable", "google-chrome", "chrome", "microsoft-edge"];

/** Nothing but what the page asks for: no updates, no telemetry, no first-run pages. */
export const QUIET = [
  "--no-sandbox",
  "--disable-gpu",
  "--disable-quic",
  "--no-first-run",
  "--disable-background-networking",
  "--disable-component-update",
  "--disable-sync",
  // The flags above leave some services on, such as autofill and the check for leaked passwords.
  "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE localhost",
];

export const NO_CHROMIUM =
  "no Chromium found: install it (Debian: apt-get install chromium), or set CHROMIUM_PATH to its executable";

/** An installed Chromium: that of CHROMIUM_PATH, else the first of the usual names on the PATH. */
export function findChromium(): string | undefined {
  return findProgram(NAMES, "CHROMIUM_PATH");
}

/** Starts a Chromium whose pages have only the APIs that the oldest supported browsers have. */
export function startChromium(executablePath: string): Promise<Device> {
  return startDevice(async ({ directory, proxyPort, onError }) => {
    const proxy = { server: `socks5://127.0.0.1:${proxyPort}`, bypass: "<-loopback>" };
    const context = await chromium.launchPersistentContext(directory, {
      executablePath,
      headless: true,
      args: QUIET,
      proxy,
    });
    context.setDefaultTimeout(ACTION_TIMEOUT_MS);
    await context.addInitScript(removeFeatures, missingFeatures());
    context.on("weberror", (event) => onError(event.error().stack || event.error().message));
    context.on("dialog", (dialog) => void dialog.accept().catch(() => undefined));
    return {
      async open(url) {
        const page = await context.newPage();
        await page.goto(url);
        return tabOf(page);
      },
      announceOffline: (isOffline) => context.setOffline(isOffline),
      stop: () => context.close(),
    };
  });
}

export function tabOf(page: Page): Tab {
  const crash = async (): Promise<void> => {
    const devtools = await page.context().newCDPSession(page);
    devtools.send("Page.crash").catch(() => undefined);
    await page.waitForEvent("crash");
  };
  const clearSiteData = async (): Promise<void> => {
    const devtools = await page.context().newCDPSession(page);
    await devtools.send("Storage.clearDataForOrigin", { origin: new URL(page.url()).origin, storageTypes: "all" });
  };
  return {
    evaluate: (expression) => page.evaluate(expression),
    click: (selector) => page.locator(selector).first().click(),
    type: (keys) => page.keyboard.type(keys),
    goto: async (url) => void (await page.goto(url)),
    back: async () => void (await page.goBack()),
    reload: async () => void (await page.reload()),
    close: () => page.close(),
    crash,
    clearSiteData,
  };
}

/** A browser in which each context is another device, with its storage in memory. */
export function launchBrowser(executablePath: string): Promise<Browser> {
  return chromium.launch({ executablePath, headless: true, args: QUIET });
}

export async function newDevice(
  browser: Browser,
  options: { ignoreHTTPSErrors?: boolean } = {},
): Promise<BrowserContext> {
  const context = await browser.newContext(options);
  context.setDefaultTimeout(ACTION_TIMEOUT_MS);
  return context;
}

/** A browser with a profile of its own, which outlives restarts of the browser and goes with `remove`. */
export class Profile {
  readonly #executable: string;
  readonly #directory: string = mkdtempSync(join(tmpdir(), "coppice-chromium-"));
  #context: BrowserContext | undefined;

  constructor(executable: string) {
    this.#executable = executable;
  }

  /** Starts the browser, or gives the one that runs. */
  async context(): Promise<BrowserContext> {
    this.#context ??= await chromium.launchPersistentContext(this.#directory, {
      executablePath: this.#executable,
      headless: true,
      args: QUIET,
    });
    this.#context.setDefaultTimeout(ACTION_TIMEOUT_MS);
    return this.#context;
  }

  /** Ends the browser. Its data stays. */
  async stop(): Promise<void> {
    const context = this.#context;
    this.#context = undefined;
    await context?.close();
  }

  async remove(): Promise<void> {
    await this.stop();
    await removeDirectory(this.#directory);
  }
}
