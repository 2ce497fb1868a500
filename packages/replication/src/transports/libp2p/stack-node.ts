/** The parts of a libp2p node in Node.js. Same names as `stack-browser.ts`. A lent node loads none of them. */
import { noise } from "@libp2p/noise";
import { tcp } from "@libp2p/tcp";
import { webSockets } from "@libp2p/websockets";
import type { Libp2pOptions } from "libp2p";
import { socketTls } from "./socket-tls.ts";

export { discoverLocally } from "./local-discovery.ts";

export const transports: NonNullable<Libp2pOptions["transports"]> = [tcp(), webSockets()];

/** In order of preference: TLS is twice as fast between Node processes, browsers have only Noise. On Deno the TLS handshake fails. */
export const encrypters: NonNullable<Libp2pOptions["connectionEncrypters"]> =
  "Deno" in globalThis ? [noise()] : [socketTls(), noise()];
