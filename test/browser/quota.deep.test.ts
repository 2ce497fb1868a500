// A page above its quota still starts, shows its data, and can erase it.
import { createNode, memoryStorage } from "coppice";
import { attachmentTypes as types } from "coppice/attachments";
import { startGateway, webSocketClients } from "coppice/http";
import { expect, it } from "vitest";
import { Profile, findChromium } from "./chromium.ts";
import { PageServer, bundlePage } from "./page-server.ts";

const executable = findChromium();

// Only Chromium lets a test set the quota of a page.
it.skipIf(executable === undefined)("a page starts above its quota", async ({ onTestFinished }) => {
  const [server, profile] = [new PageServer(await bundlePage("quota-page.ts")), new Profile(executable ?? "")];
  onTestFinished(() => profile.remove().then(() => server.close()));
  const address = await server.listen();
  const [{ origin }, clients] = [new URL(address), webSocketClients()];
  const access = { identify: (id: string) => ({ id, rules: { delete: [["photos"]] } }) };
  await using node = await createNode({ types, storage: memoryStorage(), clients, access });
  const gateway = await startGateway({ node, types, clients, port: 0, allowOrigins: [origin] });
  onTestFinished(() => gateway.close());
  const open = async () => {
    const tab = await (await profile.context()).newPage();
    await tab.goto(`${address}#${gateway.url.replace("http", "ws")}/v1/link`);
    return tab;
  };
  let page = await open();
  await page.evaluate("start()");
  await expect.poll(() => page.evaluate("node.login")).toBe("accepted");
  const ref = JSON.stringify(await page.evaluate("put(2_000_000)"));

  // A running Chromium remembers the free space for half a minute.
  await profile.stop();
  page = await open();
  const devtools = await page.context().newCDPSession(page);
  await devtools.send("Storage.overrideQuotaForOrigin", { origin, quotaSize: 1_500_000 });
  await page.evaluate("start()");
  expect(await page.evaluate(`files.blob(${ref}).then(({ size }) => size)`)).toBe(2_000_000);
  await expect(page.evaluate("put(200_000)")).rejects.toThrow(/quota|full/);

  await page.evaluate("eraseClient(node, { force: true })");
  await page.reload();
  await page.evaluate("start()");
  expect(await page.evaluate("put(200_000)")).toMatchObject({ size: 200_000 });
});
