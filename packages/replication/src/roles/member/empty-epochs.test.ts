// A group was deleted and created again, and nobody has written to it since.
import { SimulatedDisk } from "@coppice/storage/testing";
import { expect, test } from "vitest";
import { Grove, notes } from "../../node/nodes.test-support.ts";

const ID = ["notes"];

test.for([
  ["is new", "knows", "nothing"],
  ["is new", "lacks", "nothing"],
  ["was off", "knows", "content"],
  ["was off", "lacks", "content"],
  ["was off", "knows", "tombstone"],
] as const)("a member that %s and %s the type stores an empty epoch in place of %s", async ([, type, held]) => {
  await using grove = new Grove();
  const disk = new SimulatedDisk();
  const start = (peers: string[]) =>
    grove.start("b", peers, { storage: disk.backend(), ...(type === "lacks" && { types: [] }) });
  const a = await grove.start("a");
  const visit = async (): Promise<void> => {
    const b = await start(["a"]);
    await grove.converged();
    await expect.poll(() => b.phase).toBe("member");
    await grove.stop("b");
  };
  await (await a.open(ID, notes)).mutate((map) => map.set("deleted", "text"));
  if (held === "content") await visit();
  await a.delete(ID);
  if (held === "tombstone") await visit();
  await a.open(ID, notes, { recreate: true });
  await visit();
  await grove.stop("a");

  const b = await start([]);
  expect(b.group(ID)?.epoch).toBe(3);
  const replica = await b.open(ID, notes);
  expect(replica.value()).toEqual({});
  await replica.mutate((map) => map.set("new", "text"));
  await grove.stop("b");
  expect((await (await start([])).open(ID, notes)).value()).toEqual({ new: "text" });
});

test("deleted content does not return through a new member that has restarted", async () => {
  await using grove = new Grove();
  const [absent, fresh] = [new SimulatedDisk(), new SimulatedDisk()];
  const a = await grove.start("a");
  await (await a.open(ID, notes)).mutate((map) => map.set("deleted", "text"));
  await grove.start("absent", ["a"], { storage: absent.backend() });
  await grove.converged();
  await grove.stop("absent");
  await a.delete(ID);
  await a.open(ID, notes, { recreate: true });
  await grove.start("fresh", ["a"], { storage: fresh.backend() });
  await grove.converged();
  for (const name of ["fresh", "a"]) await grove.stop(name);

  const restarted = await grove.start("fresh", [], { storage: fresh.backend() });
  await grove.start("absent", ["fresh"], { storage: absent.backend() });
  await expect.poll(() => restarted.group(ID)).toBeDefined();
  await grove.converged();
  expect((await restarted.open(ID, notes)).value()).toEqual({});
});
