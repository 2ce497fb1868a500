import { generateKeyPair } from "@libp2p/crypto/keys";
import type { PrivateKey } from "@libp2p/interface";
import type { Libp2p } from "libp2p";
import { describe, it } from "vitest";
import { type TransportFixture, transportSuite } from "../../../testing/transport-suite.ts";
import type { Transport } from "../../../transport.ts";
import { LOOPBACK } from "../lab.test-support.ts";
import { overLibp2p } from "./lent-node.ts";
import { stockNode } from "./lent.test-support.ts";

/** The suite creates transports synchronously, so each libp2p node is created within the `start` of its transport. */
function fixture(): TransportFixture {
  const keys = new Map<string, Promise<PrivateKey>>();
  return {
    deadAddress: "/ip4/127.0.0.1/tcp/1",
    transport(name, { allow, at }) {
      const key = keys.get(name) ?? generateKeyPair("Ed25519");
      keys.set(name, key);
      let libp2p: Libp2p | undefined;
      let creating: Promise<Libp2p> | undefined;
      const create = async (): Promise<Libp2p> =>
        await stockNode({ privateKey: await key, addresses: { listen: [at?.replace(/\/p2p\/.*/, "") ?? LOOPBACK] } });
      const pending = { handle: async () => undefined };
      const forward = new Proxy({} as Libp2p, {
        get(_target, property) {
          const value: unknown = Reflect.get(libp2p ?? pending, property);
          return typeof value === "function" ? (value.bind(libp2p) as unknown) : value;
        },
      });
      const transport = overLibp2p(forward, { allow });
      const [start, stop] = [transport.start.bind(transport), transport.stop.bind(transport)];
      const lifecycle: Pick<Transport, "start" | "stop"> = {
        async start(context, options) {
          libp2p = await (creating ??= create());
          return await start(context, options);
        },
        async stop() {
          await stop();
          await (await creating)?.stop();
        },
      };
      return Object.assign(transport, lifecycle);
    },
  };
}

describe("transport suite over a lent node", () => {
  transportSuite({ describe, it, create: fixture });
});
