import { expect, test } from "vitest";
import { ask } from "./ask.test-support.ts";
import { Daemon, temporaryDirectory } from "./daemon.test-support.ts";

test("a daemon keeps a group that it has served, unless a setting limits the time or the size", async () => {
  const daemons: Daemon[] = [];
  for (const flags of [[], ["--idle-grace", "0.01"], ["--idle-bytes-max", "1"]]) {
    const daemon = await Daemon.start(await temporaryDirectory(), ...flags);
    expect(await ask(daemon, "add", "count", "1")).toBe("1");
    daemons.push(daemon);
  }
  const phase = async (daemon: Daemon) => /"phase": ?"(\w+)"/.exec(await ask(daemon, "groups", "--json"))?.[1];
  await expect.poll(() => Promise.all(daemons.map(phase))).toEqual(["active", "stored", "stored"]);
});
