import { expect, test } from "vitest";
import type { Client } from "./client.ts";
import { Pushes } from "./pushes.ts";

function start() {
  const [due, timers]: [Client[], (() => void)[]] = [[], []];
  const clock = { now: 0 };
  const pushes = new Pushes({
    now: () => clock.now,
    after: (_ms, then) => void timers.push(then),
    due: (client) => void due.push(client),
  });
  const clients = Array.from({ length: 40 }, () => ({ queueBytes: 100 }) as Client);
  return { pushes, clients, due, timers, clock };
}

test("only a message with many receivers waits, and one timer sends it with the later ones", () => {
  const { pushes, clients, due, timers } = start();
  expect(clients.filter((client) => pushes.waits(client, Uint8Array.of(1), false))).toEqual([]);
  for (const message of [Uint8Array.of(2), Uint8Array.of(3)]) {
    expect(clients.filter((client) => pushes.waits(client, message, false))).toHaveLength(24);
    pushes.schedule();
  }
  pushes.forget(clients[39] as Client);
  expect([timers.length, due.length]).toEqual([1, 0]);
  timers[0]?.();
  expect(due).toHaveLength(23);
});

test("a message that may lag is due three seconds after the first of them, or when the queue is long", () => {
  const { pushes, clients, due, clock } = start();
  const [client, message] = [clients[0] as Client, Uint8Array.of(1)];
  for (clock.now = 0; clock.now < 3000; clock.now += 1000) {
    expect(pushes.waits(client, message, true)).toBe(true);
    pushes.tick();
  }
  expect(due).toEqual([]);
  pushes.tick();
  expect(due).toEqual([client]);
  expect(pushes.waits({ queueBytes: 100_000 } as Client, message, true)).toBe(false);
});
