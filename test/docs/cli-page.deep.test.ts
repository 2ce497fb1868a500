import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import { Daemon, coppice, temporaryDirectory } from "../daemon/daemon.test-support.ts";
import { examples, terminal } from "./console-examples.ts";

const page = fileURLToPath(new URL("../../docs/reference/cli.md", import.meta.url));

test("every example of docs/reference/cli.md gives the answer that stands there", { timeout: 600_000 }, async () => {
  const data = await temporaryDirectory();
  await Daemon.start(data);
  const type = await terminal({ COPPICE_DATA: data });
  const text = await readFile(page, "utf8");
  for (const [, name = "", json = ""] of text.matchAll(/`(\w+\.json)`:\n\n```json\n(.*?)```/gs)) {
    await writeFile(join(data, name), json);
  }
  const list = examples(text);
  expect(list.length).toBeGreaterThan(30);
  for (const example of list) await type(example);
});

test("docs/reference/cli.md has an example of every command, and every option of start", async () => {
  const text = await readFile(page, "utf8");
  const { out } = await coppice(["--help"]);
  const commands = [...out.matchAll(/^ {2}([a-z]+)[ |]/gm)]
    .map(([, name = ""]) => name)
    .filter((name) => name !== "help");
  expect(commands).toContain("start");
  for (const command of commands) expect(text).toMatch(new RegExp(String.raw`^(\$ )?coppice ${command}`, "m"));
  const start = await coppice(["start", "--help"]);
  const options = [...start.out.matchAll(/^ {2}(--[a-z-]+)/gm)].map(([, name = ""]) => name);
  expect(options.length).toBeGreaterThan(10);
  for (const option of options) expect(text).toContain(option);
});
