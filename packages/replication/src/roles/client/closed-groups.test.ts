// Revoked and deleted groups leave a device although nobody opens them.
import { SimulatedDisk } from "@coppice/storage/testing";
import { expect, test } from "vitest";
import { openRole } from "../../node/base-node.ts";
import { notes } from "../../node/nodes.test-support.ts";
import { Application } from "./clients.test-support.ts";

const DAY_MS = 24 * 3_600_000;

test.for([3, 330])(
  "of %i closed groups, only the revoked and deleted ones are removed",
  { tags: "deep" },
  async (count) => {
    await using app = new Application();
    const disk = new SimulatedDisk();
    const server = await app.server({ types: [notes] });
    const ids = Array.from({ length: count }, (_, n) => ["notes", `n${n}`]);
    const [deleted, kept, revoked] = [["notes", "n0"], ["notes", "n1"], ids.slice(2)];
    const visit = async (day: number) => {
      await app.stop("ann");
      return await app.client("ann", { types: [notes], storage: disk.backend(), now: () => Date.now() + day * DAY_MS });
    };
    for (const id of ids) {
      app.grant("ann", id, "write");
      await (await server.open(id, notes)).mutate((map) => map.set("a", "x"));
    }
    let ann = await visit(0);
    await expect.poll(() => ann.login).toBe("accepted");
    await Promise.all(ids.map(async (id) => (await ann.open(id, notes)).synced()));
    await expect.poll(() => ids.every((id) => ann.group(id)?.events === 1)).toBe(true);
    await app.stop("ann");

    await server.delete(deleted);
    await (await server.open(kept, notes)).mutate((map) => map.set("b", "x"));
    for (const id of revoked) app.grant("ann", id, "none");
    ann = await visit(2);
    const { core, serverLink } = openRole(ann).driver;
    await expect
      .poll(() => [...core.levels.entries.values()].filter(({ level }) => level === "none"))
      .toHaveLength(count - 2);
    await expect.poll(() => ann.group(deleted)).toBeUndefined();
    await expect.poll(() => core.selection.selections.size).toBeLessThanOrEqual(256);
    // Otherwise the next visit would continue this review, and leave the first keys to that of the next day.
    await expect.poll(() => serverLink?.outbox.record.review?.[0]).toBeGreaterThan(Date.now() + DAY_MS);
    expect(revoked.every((id) => ann.group(id) !== undefined)).toBe(true);

    ann = await visit(10);
    await expect.poll(() => ids.filter((id) => ann.group(id) !== undefined)).toEqual([kept]);
    expect([ann.group(kept)?.events, await ann.listSetAside()]).toEqual([1, []]);
  },
);

test("a revoked group is removed although the clock was ahead at the revocation", async () => {
  await using app = new Application();
  const [disk, id] = [new SimulatedDisk(), ["notes", "n"]];
  const server = await app.server({ types: [notes] });
  const visit = (day: number) =>
    app.client("ann", { types: [notes], storage: disk.backend(), now: () => Date.now() + day * DAY_MS });
  app.grant("ann", id, "read");
  await (await server.open(id, notes)).mutate((map) => map.set("a", "x"));
  const replica = await (await visit(400)).open(id, notes);
  await replica.synced();
  app.grant("ann", id, "none", server);
  await expect.poll(() => replica.access).toBe("none");
  await app.stop("ann");

  const ann = await visit(8);
  await expect.poll(() => ann.group(id)).toBeUndefined();
});

test("a comparison during the review downloads no closed group", { tags: "deep" }, async () => {
  await using app = new Application();
  const [disk, id] = [new SimulatedDisk(), ["notes", "n"]];
  const server = await app.server({ types: [notes] });
  const visit = (day: number) =>
    // This client compares at every tick.
    app.client("ann", {
      types: [notes],
      storage: disk.backend(),
      syncIntervalMs: 10,
      heartbeatMs: 300,
      now: () => Date.now() + day * DAY_MS,
    });
  app.grant("ann", id, "read");
  const replica = await server.open(id, notes);
  await replica.mutate((map) => map.set("a", "x"));
  await (await (await visit(0)).open(id, notes)).synced();
  await app.stop("ann");
  await replica.mutate((map) => map.set("b", "x"));

  const ann = await visit(2);
  const { serverLink } = openRole(ann).driver;
  await expect.poll(() => serverLink?.outbox.record.review?.[0]).toBeGreaterThan(Date.now() + DAY_MS);
  expect(ann.group(id)?.events).toBe(1);
  const opened = await ann.open(id, notes);
  await expect.poll(() => opened.value()).toEqual({ a: "x", b: "x" });
});
