/** @module-tag deep */
import { cp, readFile, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { ask } from "./ask.test-support.ts";
import { Daemon, temporaryDirectory } from "./daemon.test-support.ts";

async function copyOf(live: Daemon): Promise<{ readonly data: string }> {
  const data = await temporaryDirectory();
  live.child.kill("SIGSTOP");
  await cp(live.data, data, { recursive: true });
  live.child.kill("SIGCONT");
  return { data };
}

async function changeEndpoint(data: string, fields: object): Promise<void> {
  const path = join(data, "endpoint.json");
  await writeFile(path, JSON.stringify({ ...(JSON.parse(await readFile(path, "utf8")) as object), ...fields }));
}

test("commands on a copy never reach the live node, and those on other paths to its directory do", async () => {
  const live = await Daemon.start(await temporaryDirectory());
  await ask(live, "add", "orders/old", "1", "--ack", "sync");
  const [copy, ofRelease] = [await copyOf(live), await copyOf(live)];
  await changeEndpoint(ofRelease.data, { directory: undefined, mark: undefined });
  await ask(live, "delete", "orders/old");
  for (const each of [copy, ofRelease]) {
    expect(await ask(each, "groups")).toContain("orders/old");
    expect(await ask(each, "add", "orders/new", "1")).toMatch(/runs on another directory.*exit 3/s);
    expect(await ask(each, "token", "create", "--label", "stray")).toMatch(/^cop_/);
  }
  expect(await ask(live, "token", "list")).not.toContain("stray");

  const link = { data: join(await temporaryDirectory(), "link") };
  await symlink(live.data, link.data);
  // As another machine, another container and an earlier version show it.
  for (const [index, fields] of [{}, { directory: "other" }, { pid: 2 ** 30 }, { directory: undefined }].entries()) {
    await changeEndpoint(live.data, fields);
    expect(await ask(link, "add", "orders/new", "1")).toBe(String(index + 1));
  }
});

test("a copy does not lead to a storage outside it that the original uses", async () => {
  const live = await Daemon.start(
    await temporaryDirectory(),
    "--domains",
    `views.storage=level:${await temporaryDirectory()}`,
  );
  const copy = await copyOf(live);
  await live.stop();
  expect(await ask(copy, "repair")).toMatch(/is a copy of .* but does not include level:.*exit 2/s);
  expect(await ask(copy, "check", "--storage", `level:${copy.data}`)).toMatch(/no damage$/);
});
