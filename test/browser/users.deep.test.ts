/** Pages of different users in Chromium, and their servers in processes of their own. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdir, realpath, symlink, writeFile } from "node:fs/promises";
import { type Server, createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { SignJWT, exportJWK, generateKeyPair } from "jose";
import type { Browser, Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { Daemon, coppice, temporaryDirectory } from "../daemon/daemon.test-support.ts";
import { runnableFilesOf, snippetsOf } from "../support/snippets.ts";
import { NO_CHROMIUM, Profile, findChromium, newDevice } from "./chromium.ts";
import { PageServer, bundlePage } from "./page-server.ts";
import { unusedPort } from "../support/ports.ts";

const executable = findChromium();
const name = executable === undefined ? `users (skipped: ${NO_CHROMIUM})` : "users in Chromium";

async function listen(server: Server): Promise<number> {
  onTestFinished(() => void server.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  return (server.address() as AddressInfo).port;
}

async function servePage(entry: string): Promise<string> {
  const server = new PageServer(await bundlePage(entry));
  onTestFinished(() => server.close());
  return new URL(await server.listen()).origin;
}

const shows = (page: Page, selector: string) => expect.poll(() => page.textContent(selector));

describe.skipIf(executable === undefined)(name, { timeout: 600_000 }, () => {
  let profile: Profile;
  let browser: Browser;
  const errors: Error[] = [];
  beforeAll(async () => {
    profile = new Profile(executable ?? "");
    browser = (await profile.context()).browser() as Browser;
  });
  afterEach(() => {
    if (errors.length > 0) throw new AggregateError(errors.splice(0), "a page threw");
  });
  afterAll(() => profile.remove());

  /** With a storage of its own. `answers` are for its prompts. */
  async function visit(url: string, answers: string[] = []): Promise<Page> {
    const page = await (await newDevice(browser)).newPage();
    onTestFinished(() => page.close());
    page.on("pageerror", (error) => errors.push(error)).on("dialog", (dialog) => void dialog.accept(answers.shift()));
    page.setDefaultTimeout(0);
    await page.goto(url);
    return page;
  }

  test("the server and the page of docs/guides/access.md work together", async () => {
    const [cwd, port] = [await temporaryDirectory(), await unusedPort()];
    await mkdir(join(cwd, "node_modules"));
    for (const name of ["coppice", "jose", "vite"])
      await symlink(
        await realpath(join(import.meta.dirname, "../node_modules", name)),
        join(cwd, "node_modules", name),
      );
    // Vite bundles an installed package by itself, but not a linked one.
    await writeFile(
      join(cwd, "vite.config.mjs"),
      'export default { optimizeDeps: { include: ["coppice", "coppice/tabs"] } };',
    );
    const guide = "docs/guides/access.md";
    for (const { file, code } of snippetsOf(guide)) if (file !== undefined) await writeFile(join(cwd, file), code);
    await writeFile(join(cwd, "server.mjs"), (await runnableFilesOf(guide)).get("server.js") ?? "");
    const env = { ...process.env, PORT: String(port) };
    const child = spawn(process.execPath, ["server.mjs"], { cwd, env, stdio: ["ignore", "ignore", "inherit"] });
    const exited = once(child, "exit");
    onTestFinished(async () => void (child.kill("SIGKILL"), await exited));
    const origin = `http://localhost:${port}`;
    await expect.poll(async () => (await fetch(origin)).status).toBe(200);

    const [ann, bob] = [await visit(origin, ["ann", "ann's password"]), await visit(origin, ["bob", "bob's password"])];
    for (const page of [ann, bob]) await page.getByText("Sign in").click();
    await shows(ann, "output").toBe("accepted, delete");
    await shows(bob, "output").toBe("accepted, write");
    await bob.fill("input", "picnic");
    await expect.poll(() => ann.inputValue("input")).toBe("picnic");
    for (const level of ["read", "none", "write"]) {
      await ann.request.post(`${origin}/api/share`, { data: { friend: "bob", level } });
      await shows(bob, "output").toBe(`accepted, ${level}`);
      await ann.fill("input", level);
      await expect.poll(() => bob.inputValue("input")).toBe(level === "none" ? "" : level);
    }
    await Promise.all([bob.waitForEvent("load"), bob.getByText("Sign out").click()]);
    expect((await bob.request.post(`${origin}/api/token`, { data: {} })).status()).toBe(403);
    expect(await bob.evaluate("indexedDB.databases()")).toEqual([]);
  });

  test("two users type on while their node is killed, and while one loses the right to write", async () => {
    const { publicKey, privateKey } = await generateKeyPair("EdDSA");
    const keys = JSON.stringify({ keys: [await exportJWK(publicKey)] });
    const keysUrl = `http://127.0.0.1:${await listen(createServer((_, response) => response.end(keys)))}`;
    const origin = await servePage("users-page.ts");
    const flags = `--access-keys ${keysUrl} --access-audience notes --access-group access/rules --allow-origin ${origin}`;
    const second = await Daemon.start(await temporaryDirectory(), ...flags.split(" "), "--allow-any");
    const first = await Daemon.start(await temporaryDirectory(), ...flags.split(" "), "--peer", second.address);
    const grant = async (rules: object): Promise<void> => {
      const args = ["set", "--data", second.data, "access/rules", "bob", JSON.stringify(rules)];
      expect(await coppice(args)).toMatchObject({ status: 0, err: "" });
    };
    const sign = (claims: object): Promise<string> =>
      new SignJWT({ ...claims, aud: "notes" })
        .setProtectedHeader({ alg: "EdDSA" })
        .setExpirationTime("1h")
        .sign(privateKey);
    const [annToken, bobToken] = [
      await sign({ sub: "ann", coppice: { write: ["notes/ann/"] } }),
      await sign({ sub: "bob" }),
    ];
    const read = async ({ ready }: Daemon, token: string) => {
      const headers = { authorization: `Bearer ${token}` };
      const response = await fetch(`${ready.url}/v1/groups/notes%2Fann%2Fn1/value?key=body`, { headers });
      return (await response.json()) as { value?: string; code?: string };
    };
    const stored = async (): Promise<string> => (await read(second, annToken)).value ?? "";
    const count = async (key: string): Promise<number> => (await stored()).split(key).length - 1;
    await grant({ write: ["notes/ann/n1"] });
    await expect.poll(() => read(first, bobToken)).toMatchObject({ code: "UNKNOWN_GROUP" });
    const url = `${origin}/#server=${first.ready.url}/v1/link&server=${second.ready.url}/v1/link&token=`;
    const [ann, bob] = [await visit(url + annToken), await visit(url + bobToken)];
    for (const page of [ann, bob]) await shows(page, "#access").toBe("write");
    for (const page of [ann, bob]) await shows(page, "#server").toBe(first.ready.peerId);

    /** Both type their key until the work is done; returns how often. */
    const typeWhile = async (annKey: string, bobKey: string, work: Promise<unknown>): Promise<number> => {
      const done = work.then(() => true);
      for (let times = 1; ; times++) {
        await Promise.all([ann.keyboard.type(annKey, { delay: 30 }), bob.keyboard.type(bobKey, { delay: 30 })]);
        if (await Promise.race([done, Promise.resolve(false)])) return times;
      }
    };
    const converged = async (): Promise<void> => {
      const texts = () => Promise.all([stored(), ann.textContent("#text"), bob.textContent("#text")]);
      await expect.poll(async () => new Set(await texts()).size).toBe(1);
    };
    const failOver = async (): Promise<void> => {
      await expect.poll(() => count("b")).toBeGreaterThan(5);
      await first.stop("SIGKILL");
      for (const page of [ann, bob]) await shows(page, "#server").toBe(second.ready.peerId);
    };
    const typed = await typeWhile("a", "b", failOver());
    await converged();
    expect([await count("a"), await count("b")]).toEqual([typed, typed]);

    let taken = 0;
    const withdraw = async (): Promise<void> => {
      await grant({ read: ["notes/ann/n1"] });
      await shows(bob, "#access").toBe("read");
      taken = await count("d");
    };
    const typedThen = await typeWhile("c", "d", withdraw());
    await converged();
    expect([await count("c"), await count("d")]).toEqual([typedThen, taken]);

    // Offline, Bob cannot know that he has lost the right once more.
    await grant({ write: ["notes/ann/n1"] });
    await shows(bob, "#access").toBe("write");
    await bob.reload();
    await shows(bob, "#server").toBe(second.ready.peerId);
    await bob.context().setOffline(true);
    await shows(bob, "#server").toBe("");
    await grant({ read: ["notes/ann/n1"] });
    await typeWhile("e", "f", Promise.resolve());
    await shows(bob, "#text").toContain("f");
    await bob.context().setOffline(false);
    await shows(bob, "#notices").toContain("WRITE_REFUSED");
    await converged();
    expect([await count("e"), await count("f")]).toEqual([1, 0]);
  });
});
