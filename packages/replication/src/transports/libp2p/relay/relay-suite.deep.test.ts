import { describe, it } from "vitest";
import { transportSuite } from "../../../testing/transport-suite.ts";
import { LOOPBACK } from "../lab.test-support.ts";
import { libp2pTransport } from "../libp2p-transport.ts";
import { startRelay } from "./relay-server.ts";
import { relays } from "./relays.ts";

describe("transport suite over a relay", () => {
  transportSuite({
    describe,
    it,
    create: async () => {
      const relay = await startRelay({ listen: [LOOPBACK], allow: "any" });
      return {
        // The nodes listen nowhere, so every link is relayed.
        transport: (_name, { allow }) => libp2pTransport({ relays: relays(relay.addresses()), allow }),
        deadAddress: `/ip4/127.0.0.1/tcp/1/p2p/12D3KooWGzh3UkLxWKbQkYbW2VQqyYhWYbFVXnNZ4cVVaUAQLCGc/p2p-circuit/p2p/${relay.id}`,
        close: () => relay.close(),
      };
    },
  });
});
