// The download sizes in bench/README.md.
import { gzipSync } from "node:zlib";
import { expect, test } from "vitest";
import { NEWEST, bundle, exampleWith } from "./newest.ts";

const MEMBER = `
import { createNode, lwwMap } from "coppice";
import { levelStorage } from "coppice/level";
console.log(createNode, lwwMap, levelStorage);
`;
const CREATED = `${MEMBER} import { libp2pTransport } from "coppice/libp2p"; console.log(libp2pTransport);`;
const PAIRING = `${CREATED} import { pairing } from "coppice/libp2p"; console.log(pairing);`;
const LENT = `${MEMBER}
import { noise } from "@libp2p/noise";
import { webSockets } from "@libp2p/websockets";
import { yamux } from "@libp2p/yamux";
import { overLibp2p, pairing } from "coppice/libp2p-own";
import { createLibp2p } from "libp2p";
console.log(noise, webSockets, yamux, overLibp2p, pairing, createLibp2p);
`;

test.for([
  {
    what: "libp2pTransport",
    program: CREATED,
    kilobytes: 316,
    without: /circuit-relay|libp2p\/relay\/|libp2p\/pairing\//,
  },
  { what: "pairing", program: PAIRING, kilobytes: 321, without: /circuit-relay|libp2p\/relay\// },
  {
    what: "relays",
    program: `${PAIRING} import { relays } from "coppice/relay"; console.log(relays);`,
    kilobytes: 331,
    without: /relay-server/,
  },
  { what: "its own libp2p", program: LENT, kilobytes: 302, isLending: true },
  {
    what: "WebRTC",
    program: `${exampleWith("@libp2p/webrtc")} console.log(startDevice);`,
    kilobytes: 316,
    isLending: true,
  },
])("a member page with $what stays small", async ({ program, kilobytes, without, isLending = false }, context) => {
  context.skip(isLending && NEWEST === "", "COPPICE_NEWEST_LIBP2P is not set; .ci/run sets it");
  const { code, modules } = await bundle(program, isLending);
  const bytes = gzipSync(code, { level: 9 }).length;
  await context.annotate(`${bytes} bytes`);
  expect(bytes).toBeLessThan(kilobytes * 1000);
  // Nothing of the libp2p packages that Coppice installs for itself.
  const unwanted = without ?? /\/\.pnpm\/@?libp2p/;
  expect(modules.filter((id) => unwanted.test(id))).toEqual([]);
  expect(modules.filter((id) => /fleet\/(?!start-fleet-browser)|trial\/trial/.test(id))).toEqual([]);
});
