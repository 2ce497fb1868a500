/** Two browsers edit one note through different servers of a fleet, while each server is killed in turn. */
import { expect, onTestFinished, test } from "vitest";
import { call, fleetDatabase, startServer, users } from "../daemon/fleet.test-support.ts";
import { NO_FLEETS, canRunFleets, fleetUrl } from "../support/fleet-database.ts";
import { NO_CHROMIUM, Profile, findChromium } from "./chromium.ts";
import { PageServer, bundlePage } from "./page-server.ts";
import { unusedPort } from "../support/ports.ts";

const executable = findChromium();
const name = `two browsers type on while each server is killed in turn${executable === undefined ? ` (${NO_CHROMIUM})` : ""}`;

test.skipIf(executable === undefined || !canRunFleets)(`${name} (${NO_FLEETS})`, { timeout: 600_000 }, async () => {
  const pages = new PageServer(await bundlePage("users-page.ts"));
  onTestFinished(() => pages.close());
  const { origin } = new URL(await pages.listen());
  const [database, { flags, sign }] = [await fleetDatabase(), await users()];
  const sides = await Promise.all(
    [database.direct, database.pooled].map(async (databasePort) => {
      const http = `127.0.0.1:${await unusedPort()}`;
      const start = () =>
        startServer(fleetUrl(databasePort, "notes"), "--http", http, "--allow-origin", origin, ...flags);
      return { link: `http://${http}/v1/link`, start, server: await start() };
    }),
  );
  const visit = async (user: string, preferred: typeof sides) => {
    const profile = new Profile(executable ?? "");
    onTestFinished(() => profile.remove());
    const page = await (await profile.context()).newPage();
    page.setDefaultTimeout(0);
    await page.goto(`${origin}/#${preferred.map(({ link }) => `server=${link}&`).join("")}token=${await sign(user)}`);
    await expect.poll(() => page.textContent("#access")).toBe("write");
    await expect.poll(() => page.textContent("#server")).toBe(preferred[0]?.server.ready.peerId);
    return page;
  };
  const [ann, bob] = [await visit("ann", sides), await visit("bob", sides.toReversed())];
  const seen = async (page: typeof ann, key: string): Promise<number> =>
    ((await page.textContent("#text")) ?? "").split(key).length - 1;

  const stop = new AbortController();
  let typed = 0;
  const typing = (async () => {
    for (; !stop.signal.aborted; typed++) {
      await Promise.all([ann.keyboard.type("a", { delay: 50 }), bob.keyboard.type("b", { delay: 50 })]);
    }
  })();
  const eachSeesTheOther = async (): Promise<void> => {
    const wanted = typed + 5;
    await expect.poll(async () => Math.min(await seen(ann, "b"), await seen(bob, "a"))).toBeGreaterThan(wanted);
  };
  try {
    for (const side of sides) {
      await eachSeesTheOther();
      await side.server.stop("SIGKILL");
      await eachSeesTheOther();
      side.server = await side.start();
    }
  } finally {
    stop.abort();
    await typing;
  }
  const stored = sides.map(
    ({ server }) =>
      async () =>
        (await call(server, "GET /v1/groups/notes%2Fann%2Fn1/value?key=body")).body["value"],
  );
  const texts = () =>
    Promise.all([ann.textContent("#text"), bob.textContent("#text"), ...stored.map((read) => read())]);
  await expect.poll(async () => new Set(await texts()).size).toBe(1);
  expect([await seen(ann, "a"), await seen(ann, "b")]).toEqual([typed, typed]);
});
