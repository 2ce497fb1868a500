// WebKitGTK, which shares its engine with Safari, driven over WebDriver. It has no headless mode, so it runs under Xvfb.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { Builder, By, Key, type WebDriver } from "selenium-webdriver";
import { vi } from "vitest";
import { ACTION_TIMEOUT_MS, type Device, type Tab, findProgram } from "./device.ts";
import { type Surroundings, startDevice } from "./start-device.ts";
import { unusedPort } from "../support/ports.ts";

export function findWebKit(): string | undefined {
  return findProgram(["xvfb-run"]) && findProgram(["WebKitWebDriver"], "WEBKIT_DRIVER_PATH");
}

export function startWebKit(executable: string): Promise<Device> {
  return startDevice(async (surroundings) => {
    const server = await startDriverServer(executable, surroundings.directory);
    try {
      await vi.waitFor(() => fetch(`${server.url}/status`), ACTION_TIMEOUT_MS);
      const driver = await new Builder()
        .disableEnvironmentOverrides()
        .usingServer(server.url)
        .withCapabilities({
          browserName: "MiniBrowser",
          unhandledPromptBehavior: "accept",
          timeouts: { script: ACTION_TIMEOUT_MS, pageLoad: ACTION_TIMEOUT_MS },
          "webkitgtk:browserOptions": {
            args: ["--automation", `--proxy=socks5://127.0.0.1:${surroundings.proxyPort}`],
          },
        })
        .build();
      const session = new Session(driver, await driver.getWindowHandle(), surroundings.onError);
      return { open: (url) => session.open(url), closeTabs: () => session.closeTabs(), stop: () => server.stop() };
    } catch (error) {
      await server.stop();
      throw new Error(`WebKit did not start: ${server.output()}`, { cause: error });
    }
  });
}

interface DriverServer {
  readonly url: string;
  output(): string;
  stop(): Promise<void>;
}

async function startDriverServer(executable: string, directory: string): Promise<DriverServer> {
  const port = await unusedPort();
  const env = { PATH: process.env["PATH"], HOME: directory, TMPDIR: directory, WEBKIT_DISABLE_COMPOSITING_MODE: "1" };
  // The shell leads a new process group, and ends the display, the driver and the browser when its input closes.
  // That also happens when the test run is interrupted.
  const command = ["xvfb-run", "--auto-servernum", executable, `--port=${port}`];
  const child = spawn("sh", ["-c", '"$@" & read line; kill 0', "sh", ...command], { env, detached: true });
  const closed = once(child, "close");
  let output = "";
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (bytes) => (output += String(bytes)));
  return {
    url: `http://127.0.0.1:${port}`,
    output: () => output,
    async stop() {
      child.stdin.end();
      await closed;
    },
  };
}

/** WebDriver sends commands to one current window, so the tabs take turns. */
class Session {
  readonly #driver: WebDriver;
  /** A blank window that stays open: the session ends with its last window. */
  readonly #blank: string;
  readonly #onError: Surroundings["onError"];
  #current: string;
  #queue: Promise<unknown> = Promise.resolve();

  constructor(driver: WebDriver, blank: string, onError: Surroundings["onError"]) {
    this.#onError = onError;
    this.#driver = driver;
    this.#blank = this.#current = blank;
  }

  async open(url: string): Promise<Tab> {
    const driver = this.#driver;
    const handle = await this.#in(this.#blank, async () => {
      await driver.switchTo().newWindow("tab");
      this.#current = await driver.getWindowHandle();
      await driver.get(url);
      await loaded(driver);
      return this.#current;
    });
    const inTab = <Result>(run: () => Promise<Result>): Promise<Result> => this.#in(handle, run);
    const navigate = (start: () => Promise<void>): Promise<void> => inTab(() => start().then(() => loaded(driver)));
    return {
      evaluate: (expression) => inTab(() => evaluate(driver, expression, this.#onError)),
      async click(selector) {
        const locator = selector.startsWith("//") ? By.xpath(selector) : By.css(selector);
        // As in Playwright, the click is retried while the element is missing, hidden or replaced.
        await vi.waitFor(() => inTab(() => driver.findElement(locator).click()), ACTION_TIMEOUT_MS);
      },
      type: (keys) => inTab(() => driver.actions().sendKeys(keys.replaceAll("\n", Key.ENTER)).perform()),
      goto: (next) => navigate(() => driver.get(next)),
      back: () => navigate(() => driver.navigate().back()),
      reload: () => navigate(() => driver.navigate().refresh()),
      close: () => inTab(() => driver.close()),
    };
  }

  async closeTabs(): Promise<void> {
    for (const handle of await this.#in(this.#blank, () => this.#driver.getAllWindowHandles())) {
      if (handle !== this.#blank) await this.#in(handle, () => this.#driver.close());
    }
  }

  #in<Result>(handle: string, run: () => Promise<Result>): Promise<Result> {
    const result = this.#queue.then(async () => {
      if (this.#current !== handle) await this.#driver.switchTo().window(handle);
      this.#current = handle;
      return await run();
    });
    this.#queue = result.catch(() => undefined);
    return result;
  }
}

/** WebKit's driver can end a navigation while the document is only `interactive`, before its module scripts have run. */
async function loaded(driver: WebDriver): Promise<void> {
  const isComplete = (): Promise<boolean> => driver.executeScript('return document.readyState === "complete"');
  await driver.wait(isComplete, ACTION_TIMEOUT_MS, "the page did not load", 10);
}

/**
 * WebDriver reports no errors of pages, so the first evaluation in a page starts to collect them, and each one fetches them.
 * The result is passed as JSON, because WebDriver would turn `undefined` into `null`.
 */
async function evaluate<Result>(
  driver: WebDriver,
  expression: string,
  onError: Surroundings["onError"],
): Promise<Result> {
  const script = `
    if (window.uncaught === undefined) {
      window.uncaught = [];
      addEventListener("error", ({ message }) => uncaught.push(message));
      addEventListener("unhandledrejection", ({ reason }) => uncaught.push(reason + "\\n" + reason?.stack));
    }
    Promise.resolve()
      .then(() => (${expression}))
      .then((value) => ({ value }), (error) => ({ failure: error + "\\n" + error?.stack }))
      .then((outcome) => JSON.stringify({ ...outcome, errors: uncaught.splice(0) }))
      .then(arguments[0]);`;
  const outcome = JSON.parse(await driver.executeAsyncScript(script)) as {
    value: Result;
    failure?: string;
    errors: string[];
  };
  for (const error of outcome.errors) onError(error);
  if (outcome.failure !== undefined) throw new Error(outcome.failure);
  return outcome.value;
}
