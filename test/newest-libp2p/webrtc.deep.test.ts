// The WebRTC example of docs/guides/own-libp2p.md in two Chromium browsers, each behind its own router. No packet can leave the lab.
import { once } from "node:events";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type Page, chromium } from "playwright-core";
import { expect, onTestFinished, test } from "vitest";
import { QUIET, findChromium, newDevice } from "../browser/chromium.ts";
import { temporaryDirectory } from "../daemon/daemon.test-support.ts";
import { bundlePage } from "../support/bundle-page.ts";
import { type LabDevice, NatLab, type NatKind, PUBLIC_IP, canMakeNatLab } from "../support/nat-lab.ts";
import { NEWEST, exampleWith } from "./newest.ts";

const executable = findChromium() ?? "";
const isMissing = NEWEST === "" || executable === "" || !canMakeNatLab();
const ICE_SERVERS = [{ urls: `stun:${PUBLIC_IP}:3478` }];

/** Each value is 16 kB of random bytes, which do not compress. */
const PROGRAM = `${exampleWith("@libp2p/webrtc")}
globalThis.start = async (...args) => void Object.assign(globalThis, await startDevice(...args));
globalThis.write = (prefix, count) => {
  for (let index = 0; index < count; index++) {
    notes.mutate((map) => map.set(prefix + index, crypto.getRandomValues(new Uint8Array(16_000))));
  }
};`;
let bundled: ReturnType<typeof bundlePage> | undefined;

async function openPage(lab: NatLab, device: LabDevice): Promise<Page> {
  const { chunks } = await (bundled ??= bundlePage(PROGRAM, join(import.meta.dirname, ".."), NEWEST));
  expect(chunks).toHaveLength(1);
  const executablePath = join(await temporaryDirectory(), "chromium");
  await writeFile(executablePath, `#!/bin/sh\nexec ${lab.prefix(device).join(" ")} "$BROWSER" "$@"\n`, { mode: 0o755 });
  const args = QUIET.map((flag) => (flag.startsWith("--host-resolver-rules") ? `${flag}, EXCLUDE ${PUBLIC_IP}` : flag));
  const browser = await chromium.launch({ executablePath, args, env: { ...process.env, BROWSER: executable } });
  onTestFinished(() => browser.close());
  const page = await (await newDevice(browser)).newPage();
  await page.route("http://localhost/**", (route) =>
    route.request().url().endsWith(".js")
      ? route.fulfill({ contentType: "text/javascript", body: chunks.join("") })
      : route.fulfill({
          contentType: "text/html",
          body: '<meta charset="utf-8"><script type="module" src="/page.js"></script>',
        }),
  );
  await page.goto("http://localhost/");
  return page;
}

/** Resolves to the relay's address, and to a function that kills it. */
async function startPublicHost(lab: NatLab, data: string): Promise<{ relay: string; kill: () => Promise<unknown> }> {
  const args = [join(import.meta.dirname, "public-host.mjs"), PUBLIC_IP, data];
  const host = lab.spawn("public", process.execPath, args, { stdio: ["ignore", "pipe", "inherit"] });
  const [line] = (await once(host.stdout ?? host, "data")) as [Buffer];
  return { relay: String(line).trim(), kill: () => (host.kill("SIGKILL"), once(host, "exit")) };
}

async function pairedPages(nat: NatKind) {
  const [lab, data] = [new NatLab(nat), await temporaryDirectory()];
  onTestFinished(() => lab.close());
  const [{ relay, kill }, a, b] = await Promise.all([
    startPublicHost(lab, data),
    openPage(lab, "a"),
    openPage(lab, "b"),
  ]);
  const start = `start(${JSON.stringify(relay)}, ${JSON.stringify(ICE_SERVERS)})`;
  await Promise.all([a.evaluate(start), b.evaluate(start)]);
  await b.evaluate(`devices.join(${JSON.stringify(await a.evaluate("devices.invite()"))})`);
  return { lab, a, b, start, restartRelay: () => kill().then(() => startPublicHost(lab, data)) };
}

async function expectBoth(pages: readonly Page[], expression: string, value: unknown): Promise<void> {
  await expect.poll(() => Promise.all(pages.map((page) => page.evaluate(expression)))).toEqual([value, value]);
}

const RELAYED = "node.peers().map(({ isRelayed }) => isRelayed)";
const COUNT = "Object.keys(notes.value()).length";

test.skipIf(isMissing)(
  "two browsers pair at a relay and replicate directly, also after a reload",
  async ({ annotate }) => {
    const { lab, a, b, start } = await pairedPages("home");
    await expectBoth([a, b], RELAYED, [false]);
    const before = lab.publicBytes();
    await Promise.all([a.evaluate("write('a', 250)"), b.evaluate("write('b', 63)")]);
    await expectBoth([a, b], COUNT, 313);
    const relayed = lab.publicBytes() - before;
    await annotate(`${relayed} of 5 000 000 bytes at the relay`);
    // libp2p pings its idle relayed connections, so the exact number grows with the duration of the test.
    expect(relayed).toBeLessThan(500_000);

    await b.reload();
    await a.evaluate("write('c', 1)");
    await b.evaluate(start);
    await expectBoth([a, b], COUNT, 314);
    await expectBoth([a, b], RELAYED, [false]);
  },
);

test.skipIf(isMissing)("behind routers that defeat WebRTC, they use the relay, also after its restart", async () => {
  const { a, b, restartRelay } = await pairedPages("strict");
  await a.evaluate("write('a', 20)");
  await expectBoth([a, b], COUNT, 20);
  await expectBoth([a, b], RELAYED, [true]);
  await restartRelay();
  await b.evaluate("write('b', 1)");
  await expectBoth([a, b], COUNT, 21);
});
