import { expect, test } from "vitest";
import type { FleetEnvironment } from "./environment.ts";
import { PacedLoads } from "./paced-loads.ts";

test("large loads run in turn, smaller ones pass them, and the bytes that wait are bounded", async () => {
  const [begun, ended, stop] = [[] as string[], new Set<string>(), new AbortController()];
  const limits = { stepBytesMax: 1e5 } as FleetEnvironment["limits"];
  const loads = new PacedLoads((load) => load.run(), { limits, ended: stop.signal });
  const add = (name: string, bytes: number): void =>
    loads.admit({ id: [name], bytes, isWanted: () => !ended.has(name), run: () => void begun.push(name), refuse() {} });
  for (const name of ["a", "b", "c"]) add(name, 1e7);
  add("small", 100);
  expect(begun).toEqual(["a", "small"]);
  add("medium", 5e4);
  await expect.poll(() => begun.slice(2), { timeout: 60_000 }).toEqual(["medium"]);
  ended.add("a");
  await expect.poll(() => begun.slice(3), { timeout: 60_000 }).toEqual(["b"]);
  add("huge", 13e7);
  expect(begun.slice(4)).toEqual(["c"]);
  stop.abort();
});
