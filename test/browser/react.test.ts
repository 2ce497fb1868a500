// @module-tag deep
import type { Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { NO_CHROMIUM, Profile, findChromium } from "./chromium.ts";
import { PageServer, bundlePage } from "./page-server.ts";
import type {} from "./react-page.ts";

const executable = findChromium();
const name = executable === undefined ? `React (skipped: ${NO_CHROMIUM})` : "React in Chromium";

describe.skipIf(executable === undefined)(name, () => {
  let profile: Profile;
  let server: PageServer;
  let page: Page;
  const problems: string[] = [];

  beforeAll(async () => {
    server = new PageServer(await bundlePage("react-page.ts"));
    profile = new Profile(executable ?? "");
    page = await (await profile.context()).newPage();
    page.on("pageerror", (error) => problems.push(error.message));
    page.on(
      "console",
      (message) => message.type() === "error" && !message.text().includes("404") && problems.push(message.text()),
    );
    await page.goto(await server.listen());
    await page.waitForSelector("#name");
  });

  afterAll(async () => {
    await profile?.remove();
    await server?.close();
  });

  const text = async (id: string): Promise<string | null> => await page.textContent(`#${id}`);

  it("the buttons of an undo manager follow its steps", async () => {
    const enabled = (): Promise<boolean[]> => Promise.all([page.isEnabled("#undo"), page.isEnabled("#redo")]);
    expect(await enabled()).toEqual([false, false]);
    await page.fill("#name", "Anna");
    await expect.poll(enabled).toEqual([true, false]);
    await page.click("#undo");
    await expect.poll(enabled).toEqual([false, true]);
  });

  it.each([
    ["name", "Ann", "Axyznn"],
    ["title", "A title", "Axyz title"],
  ])("the caret of the input %s stays where one types", async (id, before, after) => {
    const input = page.locator(`#${id}`);
    expect(await input.inputValue()).toBe(before);
    await input.focus();
    await input.evaluate((element) => (element as HTMLInputElement).setSelectionRange(1, 1));
    await page.keyboard.type("xyz");
    expect(await input.inputValue()).toBe(after);
    expect(await input.evaluate((element) => (element as HTMLInputElement).selectionStart)).toBe(4);
  });

  it("queries and rows follow what peers write, and what they depend on", async () => {
    await page.evaluate(() => globalThis.reactPage?.putThere({ id: "bob", name: "Bob", city: "Berlin" }));
    await expect.poll(() => text("neighbours")).toBe("Axyznn, Bob");
    await expect.poll(() => text("total")).toBe("2");
    await page.evaluate(() => globalThis.reactPage?.putThere({ id: "eve", name: "Eve", city: "Rome" }));
    await page.fill("#city", "Rome");
    await expect.poll(() => text("neighbours")).toBe("Eve");
  });

  it("a document and those present in it are followed", async () => {
    await page.evaluate(() => globalThis.reactPage?.writeThere("Theirs"));
    await expect.poll(() => page.inputValue("#title")).toBe("Theirs");
    await expect.poll(() => text("present")).toBe('[{"name":"Ann","city":"Rome"},"there"]');
    await page.evaluate(() => globalThis.reactPage?.leaveThere());
    await expect.poll(() => text("present")).toBe('[{"name":"Ann","city":"Rome"}]');
    await page.click("#leave");
    await expect.poll(() => text("present")).toBe("[]");
  });

  it("the example of the documentation does what it says", async () => {
    const example = page.locator("#example");
    await expect.poll(() => example.textContent()).toBe("Add0 tasks, 1 here");
    await example.locator("button").click();
    await example.locator("input").fill("Write");
    expect(await example.locator("input").inputValue()).toBe("Write");
    await expect.poll(() => example.textContent()).toBe("Add1 tasks, 1 here");
  });

  it("nothing is rendered without a change, or after the end", async () => {
    const renders = (): Promise<number | undefined> => page.evaluate(() => globalThis.reactPage?.renders());
    const before = await renders();
    await page.evaluate(() => globalThis.reactPage?.putThere({ id: "eve", name: "Eve", city: "Rome" }));
    await page.evaluate(() => globalThis.reactPage?.unmount());
    await page.evaluate(() => globalThis.reactPage?.writeThere("After the end"));
    expect(await renders()).toBe(before);
    expect(problems).toEqual([]);
  });
});
