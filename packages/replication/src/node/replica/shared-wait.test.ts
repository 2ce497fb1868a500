import { gCounter } from "@coppice/crdt";
import { memoryStorage } from "@coppice/storage";
import { expect, test } from "vitest";
import { createMemoryNetwork, createNode } from "../../index.ts";

test("each write of one tick gets the level, the timeout and the signal that it has asked for", async () => {
  const network = createMemoryNetwork();
  await using a = await createNode({ storage: memoryStorage(), transport: network.transport("a") });
  await using b = await createNode({ storage: memoryStorage(), transport: network.transport("b") });
  await b.connect("memory:/a");
  const [here, there] = [await a.open("c", gCounter), await b.open("c", gCounter)];
  const [one, two, leaving] = [{ replicas: 1 }, { replicas: 2 }, new AbortController()];
  const asked = [
    { ack: one },
    { ack: one },
    { ack: two, timeoutMs: 1 },
    { ack: two, timeoutMs: 1 },
    { ack: two, timeoutMs: 2 },
    { ack: one, signal: leaving.signal },
    { ack: one },
  ];
  const outcomes = asked.map((options) =>
    here
      .mutate((counter) => counter.increment(), options)
      .then(
        () => there.value(),
        (error) => /within \d+ ms|left/.exec(String(error))?.[0],
      ),
  );
  leaving.abort(new Error("left"));
  expect(await Promise.all(outcomes)).toEqual([7, 7, "within 1 ms", "within 1 ms", "within 2 ms", "left", 7]);
});
