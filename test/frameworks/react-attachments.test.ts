// The hooks of attachments with real nodes. The components render nothing, so they need no page.
import { type BaseNode, createClient, createMemoryNetwork, createNode, memoryStorage } from "coppice";
import { type AttachmentRef, type Attachments, attachmentTypes as types, openAttachments } from "coppice/attachments";
import { type AttachmentState, useAttachment, useAttachments } from "coppice/react";
import { StrictMode, createElement } from "react";
import { flushSync } from "react-dom";
import { createRoot } from "react-dom/client";
import { expect, onTestFinished, test, vi } from "vitest";

const SOON = { timeout: 20_000 };

/** Returns a function that renders a hook in StrictMode. */
function mount(onUncaughtError?: (error: unknown) => void): (hook: () => unknown) => void {
  vi.stubGlobal("window", { HTMLIFrameElement: Map });
  const element = { nodeType: 1, tagName: "div", ownerDocument: { addEventListener() {} }, addEventListener() {} };
  const root = createRoot(element as never, onUncaughtError && { onUncaughtError });
  onTestFinished(async () => {
    root.unmount();
    // React's scheduler still reads `window`.
    await new Promise((resolve) => setTimeout(resolve, 20));
    vi.unstubAllGlobals();
  });
  const Page = ({ hook }: { hook: () => unknown }) => (hook(), null);
  return (hook) => flushSync(() => root.render(createElement(StrictMode, null, createElement(Page, { hook }))));
}

test("useAttachments opens an id once, and closes it when it changes", async () => {
  await using node = await createNode({ types });
  const [render, seen] = [mount(), new Set<Attachments>()];
  let files: Attachments | undefined;
  const show = (name?: string) =>
    render(() => {
      files = useAttachments(node, name === undefined ? name : ["files", name], { wrap: (type) => type });
      if (files !== undefined) seen.add(files);
    });
  show("a");
  await expect.poll(() => files).toBeDefined();
  const close = vi.spyOn(files as Attachments, "close");
  show("a");
  expect([files, close.mock.calls]).toEqual([[...seen][0], []]);
  show("b");
  expect(files).toBeUndefined();
  await expect.poll(() => [seen.size, close.mock.calls.length]).toEqual([2, 1]);
  const closeLast = vi.spyOn(files as Attachments, "close");
  show();
  await expect.poll(() => [files, closeLast.mock.calls.length]).toEqual([undefined, 1]);
});

test("useAttachments throws the error of openAttachments", async () => {
  await using node = await createNode({ types });
  const errors: unknown[] = [];
  mount((error) => errors.push(error))(() => useAttachments(node, ["files"], { bytesMax: -1 }));
  await expect.poll(() => errors).toEqual([expect.any(RangeError)]);
});

test("useAttachment is offline, then forbidden, then missing, and then ready", { tags: "deep" }, async () => {
  const network = createMemoryNetwork();
  let isGranted = false;
  const identify = (id: string) => ({ id, rules: isGranted ? { write: [["files"]] } : {} });
  await using server = await createNode({
    types,
    storage: memoryStorage(),
    clients: network.transport("server"),
    access: { identify },
  });
  const start = (name: string): Promise<BaseNode> =>
    createClient({
      types,
      storage: memoryStorage(),
      transport: network.transport(name),
      credential: name,
      onNotice() {},
    });
  await using ann = await start("ann");
  await using bob = await start("bob");
  const ref: AttachmentRef = await (await openAttachments(ann, ["files"])).put(new Blob(["a picture"]));
  let state: AttachmentState | undefined;
  mount()(() => (state = useAttachment(useAttachments(bob, ["files"]), ref)));
  expect(state?.status).toBe("loading");
  await expect.poll(() => state, SOON).toMatchObject({ status: "offline", error: undefined });
  await bob.connect("memory:/server");
  await expect.poll(() => state, SOON).toMatchObject({ status: "error", error: { code: "FORBIDDEN" } });
  isGranted = true;
  server.recheckAccess({ user: "bob" });
  await expect.poll(() => state, SOON).toMatchObject({ status: "missing", error: undefined });
  await ann.connect("memory:/server");
  await expect.poll(() => state, SOON).toMatchObject({ status: "ready", progress: 1 });
  expect(await (await fetch(state?.url ?? "")).text()).toBe("a picture");
});
