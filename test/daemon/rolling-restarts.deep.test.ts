import { createHttpClient, nodeFetch } from "coppice/http-client";
import { execFile } from "node:child_process";
import { readFile } from "node:fs/promises";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { Daemon, temporaryDirectory, until } from "./daemon.test-support.ts";

const SETTINGS = ["--allow-any", "--ready-when", "caught-up", "--drain", "0.3"];
const INCREMENT = { type: "gcounter", operations: [{ op: "increment" }], ack: "sync" } as const;

async function tokenOf({ ready }: Daemon): Promise<string> {
  return (await readFile(ready.tokenFile ?? "", "utf8")).trim();
}

async function start(data: string, ...args: string[]): Promise<Daemon> {
  const daemon = await Daemon.start(data, ...SETTINGS, ...args);
  await until(async () => (await fetch(`${daemon.ready.url}/v1/ready`)).ok, 120_000);
  return daemon;
}

test("every write counts once while each node in turn is stopped or killed", { timeout: 600_000 }, async () => {
  const first = await start(await temporaryDirectory());
  const daemons = [first];
  while (daemons.length < 3) daemons.push(await start(await temporaryDirectory(), "--peer", first.address));
  const urls = daemons.map(({ ready }) => ready.url ?? "");
  const tokens = await Promise.all(daemons.map(tokenOf));
  const clientOf = (some: readonly string[], options = {}) =>
    createHttpClient({ urls: some, token: (url) => tokens[urls.indexOf(url)] ?? "", timeoutMs: 300_000, ...options });
  const [plain, batching] = [clientOf(urls), clientOf(urls, { batch: true, fetch: nodeFetch })];
  const ended = new AbortController();
  let written = 0;
  const writers = Array.from({ length: 8 }, async () => {
    for (; !ended.signal.aborted; await sleep(10)) {
      await Promise.all(
        [plain, batching, batching].map((client) => client.write("count", INCREMENT).then(() => written++)),
      );
    }
  });
  try {
    for (const [index, daemon] of daemons.entries()) {
      const before = written;
      await until(async () => written > before + 100, 120_000);
      await daemon.stop(index === 0 ? "SIGTERM" : "SIGKILL");
      const acknowledged = written;
      const {
        ready: { url = "" },
      } = await start(daemon.data, "--http", new URL(daemon.ready.url ?? "").host);
      expect((await clientOf([url]).read("count")).value).toBeGreaterThanOrEqual(acknowledged);
    }
  } finally {
    ended.abort();
    await Promise.all(writers);
  }
  for (const url of urls) await expect.poll(async () => (await clientOf([url]).read("count")).value).toBe(written);

  const page = await readFile(new URL("../../docs/reference/http.md", import.meta.url), "utf8");
  const [, program = ""] = /^```js\n(.*?)^```$/ms.exec(page) ?? [];
  const env = { ...process.env, NODES: urls.join(), TOKEN: tokens[0] };
  const { stdout } = await promisify(execFile)(process.execPath, ["--input-type=module", "-e", program], {
    cwd: import.meta.dirname,
    env,
  });
  expect(stdout).toBe("1\n");
});
