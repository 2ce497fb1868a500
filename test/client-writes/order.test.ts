// @module-tag deep
// A server judges the writes of a device in the order in which they were made.
import { createGroupStore } from "@coppice/storage";
import { SimulatedDisk } from "coppice/testing";
import { expect, it } from "vitest";
import { seeds } from "../../scripts/seeds.mjs";
import { sleep } from "../simulation/fleet/virtual-time.ts";
import { Random } from "../simulation/random.ts";
import { browserGlobals, replaceGlobals } from "./browser.ts";
import { REPORT, openJobs, serveJobs } from "./jobs.ts";
import { LOG, SERVER, type Site, onSite } from "./site.ts";

type Page = Awaited<ReturnType<typeof openJobs>>;
type Step = (page: Page) => PromiseLike<unknown>;

/** Types into a report, and calls `then` in the tick of the last keystroke. */
async function type({ node }: Page, id: string, texts: readonly string[], then?: () => unknown): Promise<void> {
  using report = await node.open(["reports", id], REPORT);
  const body = report.read(({ doc }) => doc.getText("body"));
  for (const text of texts) {
    await sleep(1);
    body.insert(body.length, text);
  }
  await then?.();
  await sleep(1);
}

/** Random steps, and the data that they leave if each is judged before the next. Some rows are refused. */
function drawScript(seed: number) {
  const random = new Random(seed, "order");
  const [steps, jobs, findings] = [[] as Step[], {} as Record<string, string>, [] as number[]];
  const reports = new Map<string, string>();
  // A device that has heard of a lower level refuses the write by itself, so a report is never written after its job was closed.
  const writable = new Set<string>();
  for (let id = 0; id < 30; id++) {
    const job = random.pick([...Object.keys(jobs).slice(-3), `job ${id}`]);
    const set = (state: string): Step => {
      if (state !== "bad") jobs[job] = state;
      if (state === "closed") writable.delete(job);
      return (page) => page.jobs.put({ id: job, state });
    };
    const find = (): Step => {
      if (jobs[job] === "open") findings.push(id);
      return (page) => page.findings.put({ id, job });
    };
    const click = (...parts: Step[]): number => steps.push((page) => Promise.all(parts.map((part) => part(page))));
    const action = random.int(writable.has(job) ? 12 : 4);
    if (!(job in jobs)) {
      click(set("open"), find());
      writable.add(job);
    } else if (action === 0) click(find());
    else if (action === 1) click(find(), set("closed"));
    else if (action === 2) click(set("open"), find(), set("closed"));
    else if (action === 3) click(set("bad"));
    else if (action < 6 && reports.has(job)) {
      steps.push(
        ({ node }) => node.delete(["reports", job]),
        (page) => page.jobs.delete(job),
      );
      reports.set(job, "GROUP_DELETED");
      delete jobs[job];
    } else {
      const texts = random.pick([[`${id} `], [`${id} `], ["photo".repeat(30_000), "."], Array<string>(260).fill("k")]);
      const submit = action > 9 ? set("closed") : undefined;
      reports.set(job, (reports.get(job) ?? "") + texts.join(""));
      steps.push((page) => type(page, job, texts, () => submit?.(page)));
    }
  }
  return { steps, ids: [...reports.keys()], expected: { jobs, findings, reports: [...reports.values()] } };
}

async function play(site: Site, steps: readonly Step[], course: string, hasTabs: boolean): Promise<void> {
  const start = async (): Promise<Page[]> => {
    const devices = hasTabs ? [await site.openTab("ann"), await site.openTab("ann")] : [await site.open("ann")];
    return await Promise.all(devices.map(openJobs));
  };
  site.isOffline = course === "offline";
  if (course === "slow") site.network.setFaults({ delayMs: [150, 150], bytesPerSecond: 50_000 });
  let pages = await start();
  for (const [index, step] of steps.entries()) {
    await step(pages[index % pages.length] as Page);
    // The other tab shows the step before the user turns to it.
    if (hasTabs) await sleep(20);
    if (course === "acknowledged") await site.rest();
    if (course !== "offline" || (index !== 15 && index !== steps.length - 1)) continue;
    await site.closeAll();
    pages = await start();
  }
  if (course === "offline") await pages[0]?.node.connect(SERVER);
}

const brief = (text: string): string => text.replaceAll(/(photo|k){9,}/g, ({ length }) => `[${length}]`);
const CASES = ["one page", "tabs", "a fleet"].flatMap((setting) =>
  ["acknowledged", "slow", "offline"].map((course) => [course, setting] as const),
);

it.for(CASES)("a script leaves the same data if it is %s, with %s", async ([course, setting]) => {
  for (const seed of seeds(3))
    await onSite(async (site) => {
      using _ = { [Symbol.dispose]: replaceGlobals(setting === "tabs" ? browserGlobals() : {}) };
      const { steps, ids, expected } = drawScript(seed);
      const data = await serveJobs(site, setting === "a fleet");
      await play(site, steps, course, setting === "tabs");
      const isSaved = await site.rest(200_000);
      const found = await data(ids);
      expect({ seed, isSaved, ...found, reports: found.reports.map(brief) }).toEqual({
        seed,
        isSaved: true,
        ...expected,
        reports: expected.reports.map(brief),
      });
    }, seed);
});

it("a backlog that changes between two checked tables takes a few round trips", () =>
  onSite(async (site) => {
    const data = await serveJobs(site);
    site.isOffline = true;
    const { node, jobs, findings } = await openJobs(await site.open("ann"));
    for (let id = 0; id < 100; id++) {
      await jobs.put({ id: String(id), state: "open" });
      await findings.put({ id, job: String(id) });
    }
    site.network.setFaults({ delayMs: [100, 100] });
    await node.connect(SERVER);
    await sleep(5 * 200);
    expect((await data([])).findings).toHaveLength(100);
  }));

it("a backlog that is longer than the sender looks ahead keeps its order", () =>
  onSite(async (site) => {
    const data = await serveJobs(site);
    site.isOffline = true;
    const { node, jobs, findings } = await openJobs(await site.open("ann"));
    for (let id = 0; id < 800; id++) {
      jobs.put({ id: String(id), state: "open" });
      findings.put({ id, job: String(id) });
      await jobs.put({ id: String(id), state: "closed" });
    }
    for (const id of ["a", "b"]) {
      await jobs.put({ id, state: "open" });
      await type({ node, jobs, findings }, id, ["x", "y", "z"], () => jobs.put({ id, state: "closed" }));
    }
    await node.connect(SERVER);
    expect(await site.rest()).toBe(true);
    const found = await data(["a", "b"]);
    expect([found.findings.length, found.reports]).toEqual([800, ["xyz", "xyz"]]);
  }));

it("a write behind a refused one is not overtaken while it is rebased", () =>
  onSite(async (site) => {
    const data = await serveJobs(site);
    const { jobs, findings } = await openJobs(await site.open("ann"));
    await jobs.put({ id: "a", state: "open" });
    await site.rest();
    findings.put({ id: 1, job: "unknown" });
    findings.put({ id: 2, job: "a" });
    jobs.put({ id: "a", state: "closed" });
    await site.rest();
    expect(await data([])).toMatchObject({ jobs: { a: "closed" }, findings: [2] });
  }));

it("many refusals in the partitions of one table do not cost a rebase each", () =>
  onSite(async (site) => {
    await site.serve();
    site.isOffline = true;
    const { node, cards } = await site.open("ann");
    for (let id = 0; id < 80; id++)
      for (const title of ["bad", "good"]) cards.put({ board: title, id: String(id), title });
    await node.connect(SERVER);
    expect([await site.rest(), site.server.cards.size]).toEqual([true, 80]);
    expect(site.notices.length).toBeLessThan(25);
  }));

it("a report takes text again after its job was closed and reopened offline", () =>
  onSite(async (site) => {
    const data = await serveJobs(site);
    site.isOffline = true;
    const page = await openJobs(await site.open("ann"));
    for (const text of ["a", "b", "c"]) {
      await page.jobs.put({ id: "a", state: "open" });
      await type(page, "a", [text], () => page.jobs.put({ id: "a", state: "closed" }));
      // Its refusal gives the server the time to lower the level.
      await page.findings.put({ id: 1, job: "a" });
    }
    await page.node.connect(SERVER);
    await site.rest();
    expect(await data(["a"])).toEqual({ jobs: { a: "closed" }, findings: [], reports: ["abc"] });
  }));

it("writes that were stored without places arrive by their times, also those of one millisecond", () =>
  onSite(async (site) => {
    const data = await serveJobs(site);
    site.isOffline = true;
    const disk = new SimulatedDisk();
    const storage = createGroupStore(disk.backend());
    const commit = storage.commit.bind(storage);
    storage.commit = ({ notes = [], ...rest }, options) =>
      commit({ ...rest, notes: notes.filter(({ name }) => name[0] !== "o") }, options);
    const page = await openJobs(await site.open("ann", { storage }));
    for (const [id, job] of ["a", "b"].entries()) {
      page.jobs.put({ id: job, state: "open" });
      page.findings.put({ id, job });
      await type(page, job, ["text"]);
    }
    await page.jobs.put({ id: "a", state: "closed" });
    const { node, jobs } = await openJobs(await site.open("ann", { storage: disk.backend() }));
    await jobs.put({ id: "b", state: "closed" });
    await node.connect(SERVER);
    await site.rest();
    expect(await data(["a", "b"])).toEqual({
      jobs: { a: "closed", b: "closed" },
      findings: [0, 1],
      reports: ["text", "text"],
    });
  }));

it("the order outlasts a minute in which the server's storage fails", () =>
  onSite(async (site) => {
    const data = await serveJobs(site);
    const { jobs, findings } = await openJobs(await site.open("ann"));
    await jobs.put({ id: "a", state: "open" });
    await site.rest();
    const { faults } = site.disks.get("server") as SimulatedDisk;
    faults.fail = (operation) => (operation === "write" ? new Error("no room") : undefined);
    await expect(site.server.cards.put({ board: "home", id: "x" })).rejects.toBeInstanceOf(Error);
    await findings.put({ id: 1, job: "a" });
    await jobs.put({ id: "b", state: "open" });
    await findings.put({ id: 2, job: "b" });
    await jobs.put({ id: "a", state: "closed" });
    await sleep(60_000);
    faults.fail = undefined;
    await site.rest();
    expect(await data([])).toMatchObject({ jobs: { a: "closed" }, findings: [1, 2] });
  }));

it("a group without a permission does not open, although a write is unconfirmed", () =>
  onSite(async (site) => {
    await serveJobs(site);
    const { node, jobs } = await openJobs(await site.open("ann"));
    jobs.put({ id: "a", state: "open" });
    await expect(node.open(["reports", "b"], REPORT)).rejects.toMatchObject({ code: "FORBIDDEN" });
  }));

it("a group whose decision never comes does not block the device", () =>
  onSite(async (site) => {
    const data = await serveJobs(site);
    const page = await openJobs(await site.open("ann"));
    await type(page, "undecided", ["text"]);
    await page.jobs.put({ id: "a", state: "open" });
    // The database behind `decide` may only be restarting.
    await sleep(45_000);
    expect((await data([])).jobs).toEqual({});
    await sleep(20_000);
    expect((await data([])).jobs).toEqual({ a: "open" });
  }));

it("a decision that hangs does not cost the other reports of a backlog their order", () =>
  onSite(async (site) => {
    const data = await serveJobs(site);
    site.isOffline = true;
    const page = await openJobs(await site.open("ann"));
    const ids = ["a", "b", "c", "d"];
    for (const id of ids) await page.jobs.put({ id, state: "open" });
    for (const id of ids) await type(page, id, ["text"], () => page.jobs.put({ id, state: "closed" }));
    await type(page, "undecided", ["text"]);
    await page.node.connect(SERVER);
    await sleep(120_000);
    expect((await data(ids)).reports).toEqual(ids.map(() => "text"));
  }));

it("a checked row passes a large write that only a rule covers", () =>
  onSite(async (site) => {
    const data = await serveJobs(site);
    const { node, jobs } = await openJobs(await site.open("ann"));
    const photos = await node.open(["photos"], LOG);
    site.network.setFaults({ delayMs: [10, 10], bytesPerSecond: 500_000 });
    await photos.mutate((log) => Array.from({ length: 6 }, () => log.append("x".repeat(1_000_000))));
    await jobs.put({ id: "a", state: "open" });
    await sleep(6000);
    expect([(await data([])).jobs, site.server.node.group(["photos"])]).toEqual([{ a: "open" }, undefined]);
  }));
