// What a user does on the page of examples/notes.
import { expect, vi } from "vitest";
import { ACTION_TIMEOUT_MS, type Device, type Tab } from "./device.ts";

export const SAVED = "saved on the server";
/** The status instead of `SAVED` while there is work that was set aside. */
export const REST_SAVED = "all else is saved";
/** The status while an open text holds refused edits. */
export const HELD = "not saved";
export const EDITOR = ".tiptap[contenteditable=true]";

export interface User extends Tab {
  readonly device: Device;
}

export const element = (selector: string): string => `document.querySelector(${JSON.stringify(selector)})`;
export const press = (page: Tab, name: string): Promise<void> =>
  page.click(`//button[starts-with(., "${name}") or @title="${name}"]`);
export const content = (page: Tab, selector: string) => (): Promise<string | undefined> =>
  page.evaluate<string | undefined>(`${element(selector)}?.textContent`);
export const status = (page: Tab): (() => Promise<string | undefined>) => content(page, "[role=status]");
/** Without the names at cursors. */
export const text = (page: Tab) => (): Promise<string | undefined> =>
  page.evaluate<string | undefined>(`${element(".tiptap")}?.editor.getText()`);

/** Waits until the element exists and contains `words`. */
export async function shows(page: Tab, selector: string, words: string): Promise<void> {
  await vi.waitFor(async () => expect(await content(page, selector)()).toContain(words), ACTION_TIMEOUT_MS);
}

export async function type(page: Tab, words: string): Promise<void> {
  await shows(page, EDITOR, "");
  await page.evaluate(`void (${element(EDITOR)}.focus(), ${element(EDITOR)}.editor.commands.focus("end"))`);
  if (words !== "") await page.type(words);
}

export async function fill(page: Tab, selector: string, words: string): Promise<void> {
  await page.click(selector);
  await page.evaluate(`${element(selector)}.select()`);
  await page.type(words);
}

/** WebDriver clicks at a position, and a banner that closes or a note that arrives moves the list meanwhile. */
export async function openSharedNote(page: Tab): Promise<void> {
  await vi.waitFor(async () => {
    await page.click("nav a:has(b)");
    expect(await content(page, "nav a[aria-current=true] b")()).toBe("ann");
  }, ACTION_TIMEOUT_MS);
}

/** The socket closes a moment later, and would carry the first keys. */
export async function goOffline(user: User): Promise<void> {
  await user.device.setOffline(true);
  await expect.poll(status(user)).toMatch(/^offline/);
}

/** Opens the list of refused work. */
export async function review(page: Tab): Promise<void> {
  await shows(page, ".set-aside [role=alert]", "Changes not accepted");
  await press(page, "Changes not accepted");
  await shows(page, "dialog[open] article", "");
}

export async function enter(page: Tab, name: string, password: string): Promise<void> {
  await fill(page, "[autocomplete=username]", name);
  await fill(page, "[type=password]", password);
  await page.click("button.primary");
}

export async function signUp(device: Device, url: string, name: string): Promise<User> {
  const page = await device.open(url);
  await press(page, "I am new here");
  await enter(page, name, "a long password");
  await shows(page, "nav", "No notes yet");
  return { ...page, device };
}

export async function share(owner: Tab, level: string): Promise<void> {
  await press(owner, "Share");
  await shows(owner, "#share:popover-open select", "");
  const select = element("#share select");
  await owner.evaluate(
    `(${select}.value = "${level}", ${select}.dispatchEvent(new Event("change", { bubbles: true })))`,
  );
  await owner.evaluate(`${element("#share")}.hidePopover()`);
  await expect.poll(status(owner)).toBe(SAVED);
}
