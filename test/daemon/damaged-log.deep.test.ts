// A damaged log of LevelDB takes whole groups with it, so no group can report the loss.
import { readFileSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createDomains, createGroupStore, createNode, gCounter } from "coppice";
import { levelStorage } from "coppice/level";
import { expect, onTestFinished, test, vi } from "vitest";
import { Daemon, coppice, temporaryDirectory } from "./daemon.test-support.ts";

async function damagedDirectory(): Promise<string> {
  const directory = await temporaryDirectory();
  const node = await createNode({ storage: levelStorage(directory) });
  for (let id = 0; id < 20; id++) await (await node.open(["n", id], gCounter)).mutate((n) => n.increment());
  await node.close();
  const log = join(directory, "db", readdirSync(join(directory, "db")).find((name) => name.endsWith(".log")) ?? "");
  writeFileSync(log, readFileSync(log).fill(0x55, 1000, 1016));
  return directory;
}

test.for([
  { kind: "a backend", create: (path: string) => levelStorage(path), warns: true },
  { kind: "a group store", create: (path: string) => createGroupStore(levelStorage(path)), warns: true },
  { kind: "domains", create: (path: string) => createDomains({ adapter: levelStorage(path) }), warns: true },
  {
    kind: "a store with onDamage",
    create: (path: string) => createGroupStore(levelStorage(path), { onDamage() {} }),
    warns: false,
  },
])("recover reports it on $kind", async ({ create, warns }) => {
  const warn = vi.spyOn(console, "warn").mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  await using node = await createNode({ types: [gCounter], storage: create(await damagedDirectory()) });
  const { groups, damage } = await node.recover();
  expect(groups).toBeLessThan(20);
  expect(damage).toContainEqual(expect.objectContaining({ record: "engine" }));
  expect(warn.mock.calls.join().includes("STORAGE_DAMAGED")).toBe(warns);
});

test("so do the commands, before and after a start", async () => {
  const [data, file] = [await damagedDirectory(), join(await temporaryDirectory(), "backup")];
  expect((await coppice(["recover", "--dry-run", "--data", data])).out).toMatch(/^damaged .*\.log/m);
  writeFileSync(file, "the last good backup");
  expect(await coppice(["backup", file, "--data", data])).toMatchObject({
    status: 8,
    err: expect.stringContaining("may lack writes"),
  });
  expect(readFileSync(file, "utf8")).toBe("the last good backup");
  expect(readFileSync(`${file}.incomplete`).length).toBeGreaterThan(100);
  await Daemon.start(data);
  expect((await coppice(["recover", "--data", data])).out).toMatch(/^damaged .*\.log/m);
});
