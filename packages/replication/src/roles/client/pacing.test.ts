import { lwwMap } from "@coppice/crdt";
import { expect, test } from "vitest";
import type { Limits } from "../../core/limits.ts";
import { Application } from "./clients.test-support.ts";

/** No timer of the client fires, so nothing arrives that it would have to send again. */
const NO_RETRIES = { heartbeatMs: 3_600_000, syncIntervalMs: 3_600_000 };

test.each<[string, Partial<Limits>, number]>([
  ["writes", { clientEventsPerSecondMax: 200 }, 1],
  ["new groups", { clientNewGroupsPerMinuteMax: 299 }, 300],
])("%s above the rate arrive without being sent again", { tags: "deep" }, async (_, limits, groups) => {
  await using app = new Application();
  const type = lwwMap();
  app.users.set("ann", { id: "ann", rules: { write: [[]] } });
  const server = await app.server({ ...NO_RETRIES, types: [type], limits });
  const ann = await app.client("ann", NO_RETRIES);
  const maps = await Promise.all(Array.from({ length: groups }, (_each, index) => ann.open(["m", index], type)));
  for (let index = 0; index < 300; index++) await maps[index % groups]?.mutate((map) => map.set("k", index));
  await expect.poll(() => server.clients()[0]?.events, { interval: 5 }).toBe(300);
  expect(app.codes()).toEqual([]);
});
