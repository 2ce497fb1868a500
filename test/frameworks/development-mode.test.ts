// Development servers set NODE_ENV, which Yjs reads once, when it loads.
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { expect, test } from "vitest";

const PROGRAM = `
import { createNode } from "coppice";
import { yjsDoc } from "coppice/yjs";
const type = yjsDoc();
const node = await createNode({ types: [type] });
const doc = (await node.open("note", type)).read((view) => view.doc);
doc.getMap("map").set("key", { half: "\\ud800" });
for (const item of [1, 2]) doc.getArray("list").push([item]);
console.log(JSON.stringify([doc.getMap("map"), doc.getArray("list")]));
await node.close();`;

test("a Yjs document takes values in development mode, in which Yjs freezes them", { tags: "deep" }, async () => {
  const { stdout, stderr } = await promisify(execFile)(process.execPath, ["--input-type=module", "--eval", PROGRAM], {
    cwd: import.meta.dirname,
    env: { ...process.env, NODE_ENV: "development" },
    timeout: 120_000,
  });
  expect(stderr).toBe("");
  expect(JSON.parse(stdout)).toEqual([{ key: { half: "\ufffd" } }, [1, 2]]);
});
