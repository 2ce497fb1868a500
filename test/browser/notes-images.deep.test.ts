// Images in examples/notes: offline, shared, refused and deleted.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createClient, memoryStorage } from "coppice";
import { type AttachmentRef, type Attachments, attachmentTypes, openAttachments } from "coppice/attachments";
import { webSocketTransport } from "coppice/websocket";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { findChromium, startChromium } from "./chromium.ts";
import type { Device, Tab } from "./device.ts";
import {
  EDITOR,
  SAVED,
  type User,
  content,
  element,
  goOffline,
  openSharedNote,
  press,
  share,
  shows,
  signUp,
  status,
  type,
} from "./notes-user.ts";
import { ServerProcess } from "./server-process.ts";

const chromium = findChromium();

/** Noise does not compress, so the file has several parts. */
const photo = (width: number): string => `(async () => {
  const canvas = new OffscreenCanvas(${width}, 400);
  const pixels = new ImageData(${width}, 400);
  pixels.data.forEach((_, at) => (pixels.data[at] = Math.random() * 256));
  canvas.getContext("2d").putImageData(pixels, 0, 0);
  return new File([await canvas.convertToBlob()], "photo.png", { type: "image/png" });
})()`;

/** Pastes the file that an expression yields, or drops it before the first letter. */
async function add(page: Tab, how: "paste" | "drop", file: string): Promise<void> {
  await type(page, "");
  await page.evaluate(`(async () => {
    const data = new DataTransfer();
    data.items.add(await ${file});
    const { left, top } = ${element(EDITOR)}.editor.view.coordsAtPos(1);
    const init = { bubbles: true, cancelable: true, clipboardData: data, dataTransfer: data, clientX: left, clientY: top + 5 };
    ${element(EDITOR)}.dispatchEvent(new ${how === "paste" ? "ClipboardEvent" : "DragEvent"}("${how}", init));
  })()`);
}

const IMAGES = '[...document.querySelectorAll(".image img")]';
const widths = (page: Tab) => () => page.evaluate<number[]>(`${IMAGES}.map((image) => image.naturalWidth)`);
const digests = (page: Tab) =>
  page.evaluate<string[]>(`Promise.all(${IMAGES}.map(async ({ src }) =>
    new Uint8Array(await crypto.subtle.digest("SHA-256", await (await fetch(src)).arrayBuffer())).join()))`);

/** A bar may be gone before a poll sees it. */
async function recordProgress(page: Tab): Promise<() => Promise<string[]>> {
  await page.evaluate(`void (window.bars = new Set(), new MutationObserver(() => {
    for (const bar of document.querySelectorAll("progress"))
      if (bar.value > 0) bars.add(bar.parentElement.textContent.trim());
  }).observe(document.body, { subtree: true, childList: true, attributes: true }))`);
  return () => page.evaluate<string[]>("[...bars]");
}

describe.skipIf(chromium === undefined)("images in the notes example", { timeout: 400_000 }, () => {
  const devices: Device[] = [];
  let directory: string;
  let server: ServerProcess;
  let ann: User;
  let bob: User;
  let prefix: [string, ...string[]];
  let first: AttachmentRef;

  async function arrive(name: string): Promise<User> {
    const device = await startChromium(chromium ?? "");
    devices.push(device);
    const user = await signUp(device, server.url, name);
    await user.evaluate("navigator.serviceWorker.ready.then(() => true)");
    return user;
  }

  /** Uses the note's images with a user's session, on a client that has no copy of them. */
  async function as<Result>(page: Tab, use: (files: Attachments) => Promise<Result>): Promise<Result> {
    await using node = await createClient({
      types: attachmentTypes,
      storage: memoryStorage(),
      transport: webSocketTransport([`${server.url}v1/link`]),
      credential: await page.evaluate<string>("JSON.parse(localStorage.session).token"),
    });
    await expect.poll(() => node.login).toBe("accepted");
    using files = await openAttachments(node, prefix);
    return await use(files);
  }

  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), "coppice-notes-images-"));
    server = new ServerProcess([join(import.meta.dirname, "../../examples/notes/dist/server/main.js")], directory);
    await server.start();
    [ann, bob] = [await arrive("ann"), await arrive("bob")];
    await press(ann, "New note");
    await type(ann, "Trip");
    prefix = ["images", ...(await ann.evaluate<string>("location.hash")).slice(1).split("/")];
  }, 240_000);

  afterAll(async () => {
    await Promise.all([...devices.map((device) => device.remove()), server?.kill()]);
    rmSync(directory, { recursive: true });
  });

  it("a photo that is pasted offline survives a reload, and reaches the other user", async () => {
    await share(ann, "write");
    await goOffline(ann);
    const annsBars = await recordProgress(ann);
    await add(ann, "paste", photo(900));
    await expect.poll(widths(ann)).toEqual([900]);
    expect(await annsBars()).toContain("Storing");
    await expect.poll(status(ann)).toBe("offline, saved here");
    await ann.reload();
    await expect.poll(widths(ann)).toEqual([900]);
    await shows(ann, ".image .progress", "Uploading");

    await ann.device.setOffline(false);
    await expect.poll(content(ann, ".progress")).toBeUndefined();
    const bobsBars = await recordProgress(bob);
    await openSharedNote(bob);
    await expect.poll(widths(bob)).toEqual([900]);
    expect(await bobsBars()).toContain("Downloading");
    expect(await digests(bob)).toEqual(await digests(ann));
    first = await ann.evaluate(`${element(EDITOR)}.editor.$node("image").attributes.file`);
  });

  it("an editor drops a photo at a position, and both keep both photos for offline use", async () => {
    await add(bob, "drop", photo(300));
    for (const user of [ann, bob]) await expect.poll(widths(user)).toEqual([300, 900]);
    for (const user of [ann, bob]) {
      await expect.poll(status(user)).toBe(SAVED);
      await goOffline(user);
      await user.reload();
      await expect.poll(widths(user)).toEqual([300, 900]);
      await user.device.setOffline(false);
      // Not before: after a reload, a recent upload counts as unsent until the server has answered.
      await expect.poll(content(user, ".progress")).toBeUndefined();
    }
  });

  it("a file that is too large or no image, and a malformed reference, are explained", async () => {
    await add(ann, "paste", 'new File([new Uint8Array(20_000_001)], "huge.png", { type: "image/png" })');
    await shows(ann, "main [role=alert]", "“huge.png” is too large: the limit is 20 MB.");
    await add(ann, "drop", 'new File(["text"], "a.txt", { type: "text/plain" })');
    await shows(ann, "main [role=alert]", "“a.txt” is no PNG");
    await ann.evaluate(
      `${element(EDITOR)}.editor.commands.insertContent({ type: "image", attrs: { file: { id: 1 } } })`,
    );
    await shows(bob, ".image [role=alert]", "This image is damaged.");
    await press(ann, "Undo");
    await expect.poll(content(bob, ".image [role=alert]")).toBeUndefined();
  });

  it("a photo of a user who may no longer edit is refused", async () => {
    await goOffline(bob);
    await add(bob, "paste", photo(200));
    await shows(bob, ".image .progress", "");
    await expect.poll(widths(bob)).toEqual([300, 900, 200]);
    await share(ann, "read");
    await bob.device.setOffline(false);
    await shows(bob, ".image [role=alert]", "was refused by the server");
    await expect.poll(status(bob)).toBe(SAVED);
    await press(bob, "Discard images");
    await expect.poll(content(bob, ".banners")).not.toContain("refused images");
    expect(await as(ann, (files) => files.list())).toHaveLength(2);
  });

  it("a viewer reads, and a user without access does not, also on an open connection", async () => {
    const forbidden = { code: "FORBIDDEN" };
    await as(bob, async (files) => {
      expect((await files.blob(first)).size).toBe(first.size);
      await expect(files.put(new Blob(["x"]))).rejects.toMatchObject(forbidden);
      await share(ann, "none");
      await expect.poll(() => files.blob(first).catch((error: unknown) => error)).toMatchObject(forbidden);
    });
    await as(bob, async (files) => {
      await expect(files.blob(first)).rejects.toMatchObject(forbidden);
      await expect(files.list()).rejects.toMatchObject(forbidden);
    });
  });

  it("the images are deleted with their note, also one that had not been uploaded", async () => {
    await goOffline(ann);
    await add(ann, "paste", photo(500));
    await expect.poll(widths(ann)).toEqual([300, 900, 500]);
    await press(ann, "Delete");
    await shows(ann, "nav", "No notes yet");
    await ann.device.setOffline(false);
    await expect.poll(status(ann)).toBe(SAVED);
    await as(ann, async (files) => {
      await expect.poll(() => files.list()).toEqual([]);
      await expect(files.blob(first)).rejects.toMatchObject({ code: "GROUP_DELETED" });
    });
    expect(devices.flatMap(({ errors }) => errors)).toEqual([]);
    expect(server.errors).not.toContain("Error");
  });
});
