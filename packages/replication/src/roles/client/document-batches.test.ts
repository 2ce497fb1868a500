// The Automerge events of a frame or a journal reach the library in one call.
import { automergeDoc } from "@coppice/crdt/automerge";
import { SimulatedDisk } from "@coppice/storage/testing";
import { expect, test } from "vitest";
import { Application } from "./clients.test-support.ts";

const ID = ["cards", "c"];
const POLL = { interval: 2 };
const EVENTS = 20;
const card = automergeDoc<Record<string, number>>();

/** A type that notes the size of each batch. */
function counting() {
  const batches: number[] = [];
  const foresee: NonNullable<typeof card.foresee> = (state, upcoming) => {
    const deltas = [...upcoming];
    batches.push(deltas.length);
    card.foresee?.(state, deltas);
  };
  return { type: { ...card, foresee }, largest: () => Math.max(...batches) };
}

test("a client's journal and its upload are one batch each", async () => {
  await using app = new Application();
  const [atServer, atClient, disk] = [counting(), counting(), new SimulatedDisk()];
  app.grant("ann", ID, "write");
  const server = await app.server({ types: [atServer.type] });
  const own = await (await app.client("ann", { types: [card], storage: disk.backend() }, [])).open(ID, card);
  for (let index = 0; index < EVENTS; index++) await own.mutate((it) => it.change((doc) => void (doc["n"] = index)));
  // Closing takes a snapshot, which a killed process lacks.
  const killed = disk.clone();
  await app.stop("ann");
  await (await app.client("ann", { types: [atClient.type], storage: killed.backend() })).open(ID, atClient.type);
  const stored = await server.open(ID, atServer.type);
  await expect.poll(() => stored.value(), POLL).toEqual({ n: EVENTS - 1 });
  expect([atClient.largest(), atServer.largest()]).toEqual([EVENTS, EVENTS]);
});

test("missed events of two writers who took turns are one batch", async () => {
  await using app = new Application();
  const { type, largest } = counting();
  const a = await app.start("a", [], { types: [card] });
  const reader = await app.start("reader", ["a"], { types: [type] });
  const writers = [await a.open(ID, card), await (await app.start("b", ["a"], { types: [card] })).open(ID, card)];
  const copy = await reader.open(ID, type);
  for (let index = 0; index <= EVENTS; index++) {
    const change = (doc: Record<string, number>): void => void (doc["n"] = index);
    await writers[index % 2]?.mutate((it) => it.change(change), { ack: { replicas: 1 } });
    await expect.poll(() => writers.map((each) => each.value()["n"]), POLL).toEqual([index, index]);
    if (index > 0) continue;
    await expect.poll(() => copy.value(), POLL).toEqual({ n: 0 });
    await reader.disconnect(a.id);
  }
  await reader.connect("memory:/a");
  await expect.poll(() => copy.value(), POLL).toEqual({ n: EVENTS });
  expect(largest()).toBe(EVENTS);
});
