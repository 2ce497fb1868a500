// A client that takes patches must end as one that takes the events, and a patch must hold no removed value.
import { type MutatorOf, lwwMap } from "@coppice/crdt";
import { Random } from "@coppice/crdt/testing";
import { expect, test } from "vitest";
import { Copies, deliver, edit, everything } from "../../clients/rebase/rebase.test-support.ts";
import type { GroupEngine } from "../group/engine.ts";
import { patchFor } from "./present-content.ts";

const FIRST_SEED = Number(process.env["SEED"] ?? 1);

function missed(client: GroupEngine, server: GroupEngine) {
  return server.runsSince(client.vector) ?? expect.unreachable("the server has dropped events");
}

function patch(client: GroupEngine, server: GroupEngine): Buffer {
  const runs = missed(client, server);
  if (runs.length === 0) return Buffer.alloc(0);
  const state = patchFor(server, runs, client.vector);
  client.joinState(state);
  return Buffer.from(state.body);
}

function play(seed: number): void {
  const [random, copies] = [new Random(seed), new Copies(everything)];
  const [server, other, client] = [copies.copy(1), copies.copy(2), copies.copy(3)];
  /** It gets every event that the client has or lacks. */
  const twin = copies.copy(4);
  for (let step = 0; step < 60; step++) {
    const writer = random.pick([server, server, other, client]);
    writer.mutate(everything, (all) => edit(all as MutatorOf<typeof everything>, random));
    // The client's own writes stay unknown to the server for a while, so a patch must leave them alone.
    if (writer === client) deliver(twin, client.ownRuns());
    for (const [from, to] of [
      [other, server],
      [server, other],
      [twin, server],
    ] as const)
      if (random.chance(0.2)) deliver(to, missed(to, from));
    if (!random.chance(0.15)) continue;
    const runs = missed(client, server);
    if (random.chance(0.7)) patch(client, server);
    else deliver(client, runs);
    deliver(twin, missed(twin, server));
    expect(client.value(everything), `seed ${seed}, step ${step}`).toEqual(twin.value(everything));
  }
}

test("patches and events lead to the same value", () => {
  for (let seed = FIRST_SEED; seed < FIRST_SEED + 40; seed++) play(seed);
});

test("they do in many histories", { tags: "deep" }, () => {
  for (let seed = FIRST_SEED; seed < FIRST_SEED + 600; seed++) play(seed);
});

test.for([1000, 10_000])("a patch of a map with %i keys is small, and lacks removed keys and values", (size) => {
  const type = lwwMap<string>();
  const copies = new Copies(type);
  const server = copies.copy(1);
  const write = (change: (map: MutatorOf<typeof type>) => unknown) => server.mutate(type, change as never);
  write((map) => Array.from({ length: size }, (_, index) => map.set(`key ${index}`, `value ${index}`)));
  const client = copies.copy(2, server);
  write((map) => [map.set("a secret key", "x"), map.set("key 1", "a secret value")]);
  write((map) => [map.delete("a secret key"), map.set("key 1", "new"), map.delete("key 2")]);
  const body = patch(client, server);
  expect([body.includes("secret"), body.length < 1000]).toEqual([false, true]);
  expect(client.value(type)).toEqual(server.value(type));
});
