import { multiaddr } from "@multiformats/multiaddr";
import { afterEach, expect, test } from "vitest";
import { Lab } from "./lab.test-support.ts";
import { carrierOf } from "./relay/liveness.ts";
import { PROTOCOL } from "./wire.ts";

const lab = new Lab();
afterEach(() => lab.close());

async function connect() {
  const [peer, { node }] = await Promise.all([lab.start(), lab.intruder()]);
  return node.dial(multiaddr(peer.address));
}

// Vitest fails the run on an uncaught exception.
test("closing a connection right after opening a stream fails only that stream", async () => {
  const connection = await connect();
  // Within four round trips, yamux enlarges the window of a new stream, even of one that has closed.
  Object.assign((connection as typeof connection & { muxer: object }).muxer, { getRTT: () => 60_000 });
  const opening = connection.newStream(PROTOCOL);
  connection.abort(new Error("the other side does not respond"));
  await expect(opening).rejects.toThrow(/closed/);
});

test("a connection that cannot be written to can be paused, resumed and aborted, and refuses data", async () => {
  const connection = await connect();
  const [reading, writing] = [await connection.newStream(PROTOCOL), await connection.newStream(PROTOCOL)];
  Object.assign(carrierOf(connection), { writeStatus: "closed" });
  reading.pause();
  reading.resume();
  expect(() => writing.send(Uint8Array.of(1))).toThrow(/closed/);
  connection.abort(new Error("the test ends"));
  expect(connection.status).toBe("aborted");
});
