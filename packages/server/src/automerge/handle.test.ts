import * as A from "@automerge/automerge";
import { expect, it } from "vitest";
import { createMemoryNetwork, createNode } from "../index.ts";
import { AutomergeHandle, type AutomergeHandleChange, automergeDoc } from "./index.ts";

type Page = { text: string; tags: string[] };
const type = automergeDoc<Page>();
const initialContent = (draft: Page): void => void Object.assign(draft, { text: "Title", tags: ["new"] });

it("handles that start apart share their initial content, report patches, and lock out older versions", async () => {
  const network = createMemoryNetwork();
  await using a = await createNode({ transport: network.transport("a") });
  await using b = await createNode({ transport: network.transport("b") });
  const replica = await a.open("page", type);
  const [ours, theirs] = [replica, await b.open("page", type)].map(
    (each) => new AutomergeHandle(each, { initialContent }),
  ) as [AutomergeHandle<Page>, AutomergeHandle<Page>];
  const changes: unknown[] = [];
  const listener = ({ patches, patchInfo }: AutomergeHandleChange<Page>): number =>
    changes.push([patchInfo.before.text, patches]);
  ours.on("change", listener);
  ours.change((draft) => A.splice(draft, ["text"], 0, 0, "A "));
  expect(changes.splice(0)).toMatchObject([["Title", [{ action: "splice", value: "A " }]]]);
  theirs.change((draft) => A.splice(draft, ["text"], 5, 0, " B"));
  await a.connect("memory:/b");
  for (const each of [ours, theirs]) await expect.poll(() => each.doc()).toEqual({ text: "A Title B", tags: ["new"] });
  await expect.poll(() => changes).toMatchObject([["A Title", [{ action: "splice", value: " B" }]]]);
  ours.off("change", listener);

  const newer = new AutomergeHandle(replica, { version: 2, writableFrom: 2 });
  newer.change(() => {});
  expect(ours.isWritable).toBe(true);
  newer.change((draft) => draft.tags.push("v2"));
  await expect.poll(() => theirs.isWritable).toBe(false);
  expect(() => theirs.change((draft) => draft.tags.pop())).toThrow("requires version 2");
  expect(changes).toHaveLength(1);
});
