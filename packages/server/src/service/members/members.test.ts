import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { NoticeLog } from "../../basics/notice-log.ts";
import { daemonOptions } from "../start/daemon-options.ts";
import { run } from "../cli/program.ts";
import { runDaemon } from "../daemon/daemon.ts";
import { resolveSettings, settingsOf } from "../daemon/settings.ts";
import { MemberRecords, parseRecords } from "./member-records.ts";

const STRANGER = `12D3KooW${"S".repeat(44)}`;

/** A daemon in this process, and the command line for it. */
class TestDaemon {
  id = "";
  address = "";
  stop = async (): Promise<void> => {};
  #data = "";

  async start(flags: Record<string, unknown>): Promise<this> {
    if (this.#data === "") {
      this.#data = await mkdtemp(join(tmpdir(), "coppice-members-"));
      onTestFinished(() => this.stop().then(() => rm(this.#data, { recursive: true, force: true })));
    }
    const all = { data: this.#data, http: "127.0.0.1:0", syncInterval: "0.3", ...flags };
    const options = await daemonOptions(settingsOf(resolveSettings({ flags: all, environment: {} })));
    const controller = new AbortController();
    await new Promise<void>((resolve, reject) => {
      const running = runDaemon(
        options,
        (_level, event, message) => {
          if (event !== "ready") return;
          [this.address = "", this.id = ""] = /\/ip4\S+\/p2p\/(\w+)/.exec(message) ?? [];
          resolve();
        },
        controller.signal,
      );
      running.catch(reject);
      this.stop = async () => {
        controller.abort();
        await running;
      };
    });
    return this;
  }

  /** What a command prints, and its exit status behind it. */
  async run(...args: string[]): Promise<string> {
    let text = "";
    const out = (more: string): void => void (text += more);
    const status = await run([...args, "--data", this.#data], {
      out,
      err: out,
      isTerminal: false,
      isErrTerminal: false,
    });
    return `${text}exit ${status}`.replaceAll(/ +/g, " ");
  }

  async get(path: string): Promise<Response> {
    const read = (name: string): Promise<string> => readFile(join(this.#data, name), "utf8");
    const { url } = JSON.parse(await read("endpoint.json")) as { url: string };
    return await fetch(url + path, { headers: { authorization: `Bearer ${(await read("token")).trim()}` } });
  }

  /** Waits until the list has these names and states. */
  async lists(...rows: string[]): Promise<void> {
    await untilListed(this, rows);
  }
}

async function untilListed(daemon: TestDaemon, rows: readonly string[]): Promise<void> {
  const listed = async (): Promise<unknown> =>
    (await daemon.run("members")).match(/^\S+ (self|linked|indirect|missing)/gm);
  await expect.poll(listed, { interval: 300 }).toEqual(rows);
}

test(
  "a founder is listed, missed, removed everywhere and added again",
  { tags: "deep", timeout: 300_000 },
  async () => {
    const ofAnn = { name: "ann", allowAny: true };
    const ann = await new TestDaemon().start(ofAnn);
    const ofBob = { name: "bob", peer: [ann.address] };
    const bob = await new TestDaemon().start(ofBob);
    const ofCat = {
      peer: [ann.address],
      allow: [ann.id],
      domains: [JSON.stringify({ stock: { roster: [ann.id, STRANGER] } })],
    };
    const cat = await new TestDaemon().start(ofCat);
    await bob.lists("bob self", "- indirect", "ann linked");
    expect(await bob.run("members", "rename", cat.id, "ann")).toMatch(/is called "ann" already.*exit 2/s);
    expect(await bob.run("members", "rename", cat.id, "cat")).toBe("exit 0");
    await cat.lists("cat self", "ann linked", "bob indirect");
    expect(await cat.run("members")).toMatch(/has a roster here, and none at bob.*SSS, which is not a member.*exit 0/s);

    expect(await bob.run("members", "remove", "ann")).toMatch(/reaches cat only through ann.*exit 2/s);
    expect(await bob.run("members", "remove", "bob")).toMatch(/cannot remove itself.*exit 2/s);
    expect(await bob.run("members", "remove", "anne")).toMatch(/Did you mean.*exit 5/s);
    expect(await bob.run("members", "add", "cat")).toMatch(/neither a peer id nor.*exit 2/s);
    await cat.run("members", "add", bob.id);
    expect(await bob.run("members", "add", cat.address)).toBe("added cat\nexit 0");

    await cat.stop();
    await bob.lists("bob self", "ann linked", "cat missing");
    for (const group of ["a", "b"]) await bob.run("add", group);
    expect(await bob.run("status")).toMatch(/members 3, 1 missing: cat.*exit 0/s);
    expect(await bob.run("status", "--strict")).toMatch(/exit 8/);
    expect(await bob.run("verify")).toMatch(/not compared, as there is no link: cat\nexit 0/);
    expect(await bob.run("doctor")).toMatch(/error members cat has been missing.*members remove.*exit 8/s);
    expect(await bob.run("members", "remove", "ann", "--force")).toMatch(/when they reconnect: cat\nexit 0/);

    // Both name the founder in their settings, and one of them was away.
    await bob.stop();
    await bob.start(ofBob);
    await expect.poll(() => bob.run("members")).toMatch(/cat missing \S+ \S+ 2 groups.*exit 8/s);
    await cat.start(ofCat);
    await cat.lists("cat self", "bob linked");
    await bob.lists("bob self", "cat linked");
    await ann.lists("ann self", "bob missing", "cat missing");
    expect(await ann.run("doctor")).toMatch(/1\. members: Run "coppice members" on another node/);
    expect(await ann.run("connect", cat.address)).toMatch(/NOT_ADMITTED/);
    expect(await cat.run("connect", ann.address)).toMatch(/was removed/);

    await bob.run("members", "add", ann.address);
    await cat.lists("cat self", "ann linked", "bob linked");
  },
);

test("the dashboard shows the failed dials of a member's present absence only", { tags: "deep" }, async () => {
  const ann = await new TestDaemon().start({ name: "ann", allowAny: true });
  const bob = await new TestDaemon().start({ name: "bob", peer: [ann.address] });
  await ann.lists("ann self", "bob linked");
  const failed = (message: string, at: number) => ({ code: "DIAL_FAILED", peer: bob.id, message, at });
  const former = failed("former", Date.now() - 60_000);
  const latest = vi.spyOn(NoticeLog.prototype, "latest").mockImplementation(() => [failed("now", Date.now()), former]);
  onTestFinished(() => latest.mockRestore());
  await bob.stop();
  await ann.lists("ann self", "bob missing");
  let [text, overview] = ["", undefined as string | undefined];
  for await (const chunk of (await ann.get("/v1/dashboard/stream")).body ?? []) {
    overview = /event: overview\ndata: (.*)\n/.exec((text += Buffer.from(chunk).toString()))?.[1];
    if (overview !== undefined) break;
  }
  expect(JSON.parse(overview ?? "").notices).toMatchObject([{ message: "now" }]);
});

test("an invited member keeps its label after a restart", { tags: "deep" }, async () => {
  const oslo = await new TestDaemon().start({});
  const [invite] = /coppice-invite-\S+/.exec(await oslo.run("invite", "--label", "berlin")) ?? [];
  const berlin = await new TestDaemon().start({ join: invite });
  await expect.poll(() => berlin.run("members")).toContain("berlin self");
  await Promise.all([berlin.stop(), oslo.stop()]);
  expect(await (await berlin.start({})).run("members")).toContain("berlin self");
});

test("records come to the same names in any order, and what makes no sense is left out", () => {
  const names = [
    { name: "z", at: 1 },
    { name: "a", at: 2 },
    { name: "b", at: 2 },
  ];
  for (const order of [names, names.toReversed()]) {
    const records = new MemberRecords([]);
    for (const given of order) records.merge({ peer: STRANGER, given });
    expect(parseRecords(records.fileText())).toEqual([{ peer: STRANGER, given: { name: "b", at: 2 } }]);
  }
  for (const text of ["", "null", "[]", '{"version":2,"members":[]}']) expect(parseRecords(text)).toBeUndefined();
  const members = [null, { peer: "x" }, { peer: STRANGER, report: { seq: 1 }, given: { name: 5 }, missingSince: 1e30 }];
  expect(parseRecords(JSON.stringify({ version: 1, members }))).toEqual([{ peer: STRANGER }]);
});

test("members that leave drop out of the list, and a failed leave changes nothing", { tags: "deep" }, async () => {
  const a = await new TestDaemon().start({ name: "a", allowAny: true });
  await a.run("do", "shop/n", "increment", "--type", "gcounter");
  expect(await a.run("leave")).toMatch(/has not left.*exit 6/s);
  const b = await new TestDaemon().start({ name: "b", peer: [a.address], allowAny: true });
  const job = await new TestDaemon().start({ name: "job", peer: [a.address], ephemeral: true });
  await expect.poll(() => a.run("members")).toContain("job linked (ephemeral)");
  await job.run("do", "shop/n", "increment", "--type", "gcounter");
  await job.stop();
  await a.lists("a self", "b linked");
  expect(await a.run("leave")).toBe("left: 1 peer up to date\nexit 0");
  await b.lists("b self");
  expect(await b.run("get", "shop/n")).toBe("2\nexit 0");
  await b.stop();
  await b.start({ name: "b", peer: [a.address] });
  await b.lists("b self");
  expect(await b.run("members", "add", a.id)).toContain("not linked yet");
});

test("a single daemon reclaims its stock after a restart", { tags: "deep" }, async () => {
  const a = await new TestDaemon().start({});
  await a.run("do", "shop/stock", "increment", "10", "--type", "boundedcounter");
  await a.stop();
  await a.start({});
  expect(await a.run("do", "shop/stock", "decrement")).toContain('"holders" lists');
  const holders = await a.run("do", "shop/stock", "holders");
  const [actor = ""] = /"[\da-f]{32}"/.exec(holders) ?? [];
  expect(holders).toContain(`${actor.slice(1, -1)} ${a.id} (replaced)`);
  expect(holders).toContain(`${a.id} (running)`);
  await a.run("do", "shop/stock", "reclaim", actor);
  await a.run("do", "shop/stock", "decrement");
  expect(await a.run("get", "shop/stock")).toBe("9\nexit 0");
});

test("one of the remaining daemons reclaims the stock of a removed one", { tags: "deep" }, async () => {
  const ann = await new TestDaemon().start({ name: "ann", allowAny: true });
  const bob = await new TestDaemon().start({ name: "bob", allowAny: true, peer: [ann.address] });
  const cat = await new TestDaemon().start({ name: "cat", peer: [ann.address, bob.address] });
  await expect.poll(async () => (await (await ann.get("/v1/members")).text()).match(/"votes":true/g)).toHaveLength(3);
  await cat.run("do", "shop/stock", "increment", "10", "--type", "boundedcounter", "--ack", "all");
  const [actor = ""] = /"[\da-f]{32}"/.exec(await cat.run("do", "shop/stock", "holders")) ?? [];
  expect(await ann.run("members", "remove", cat.id)).toContain("exit 0");
  const [first, second] = ann.id < bob.id ? [ann, bob] : [bob, ann];
  await expect.poll(() => second.run("do", "shop/stock", "reclaim", actor)).toContain(`at member ${first.id}`);
  await expect.poll(() => first.run("do", "shop/stock", "reclaim", actor)).toBe("10\nexit 0");
});

test("a removed daemon refuses writes until it is added again, also after a restart", { tags: "deep" }, async () => {
  const ofAnn = { name: "ann", allowAny: true, drain: "off" };
  const ann = await new TestDaemon().start(ofAnn);
  const ofBob = { name: "bob", peer: [ann.address] };
  const bob = await new TestDaemon().start(ofBob);
  await ann.run("add", "count", "--ack", "1");
  await bob.lists("bob self", "ann linked");
  const watch = await ann.get("/v1/groups/count/watch");
  await Promise.all([
    expect(watch.text()).rejects.toThrow("terminated"),
    bob.run("members", "remove", "ann", "--force"),
  ]);
  for (const command of ["doctor", "invite"]) expect(await ann.run(command)).toContain("was removed from its cluster");
  for (const path of ["/v1/ready", "/v1/groups/count/watch"]) expect((await ann.get(path)).status).toBe(503);
  await Promise.all([ann.stop(), bob.stop()]);
  await ann.start(ofAnn);
  expect(await ann.run("add", "count")).toMatch(new RegExp(`members add ${ann.id}.*exit 8`, "s"));
  expect(await ann.run("get", "count")).toBe("1\nexit 0");
  await (await bob.start(ofBob)).run("members", "add", ann.address);
  await ann.lists("ann self", "bob linked");
  expect(await ann.run("add", "count", "--ack", "1")).toBe("2\nexit 0");
});

test("a daemon that is merely not admitted goes on writing", { tags: "deep" }, async () => {
  const ann = await new TestDaemon().start({ allow: [] });
  await ann.run("invite");
  // With data of its own, because an empty daemon that awaits its peer cannot tell the value.
  const bob = await new TestDaemon().start({});
  await bob.run("add", "count");
  await bob.stop();
  await bob.start({ peer: [ann.address] });
  for (let n = 0; n < 5; n++) expect(await bob.run("connect", ann.address)).toContain("exit 8");
  expect(await bob.run("add", "count")).toBe("2\nexit 0");
});
