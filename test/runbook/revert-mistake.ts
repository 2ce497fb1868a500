// A script clears one map and deletes another, while a service keeps writing to both. The operator then reverts that span.
import { setTimeout as sleep } from "node:timers/promises";
import { expect } from "vitest";
import { until } from "../harness/waiting.ts";
import { type Endpoint, HANG_MS, groupPath, request } from "./endpoint.ts";
import type { Scene } from "./procedures.ts";

const [SHOP, BETA] = ["flags/shop", "flags/beta"];
const PAUSE_MS = 50;

/** An acknowledged write of a key of its own. */
interface Flag {
  readonly group: string;
  readonly key: string;
  readonly sentAt: number;
  readonly answeredAt: number;
}

/** Sets new keys until it is disposed of. */
class Service implements AsyncDisposable {
  readonly flags: Flag[] = [];
  readonly #loops: Promise<void>[];
  #count = 0;
  #isStopped = false;

  constructor(places: readonly (readonly [Endpoint, string])[]) {
    this.#loops = places.map(([node, group]) => this.#write(node, group));
  }

  async #write(node: Endpoint, group: string): Promise<void> {
    while (!this.#isStopped) {
      const [key, sentAt] = [`k${this.#count++}`, Date.now()];
      const operations = [{ op: "set", args: [key, true] }];
      const { status } = await request(node, `${groupPath(group)}/operations`, { operations });
      if (status === 200) this.flags.push({ group, key, sentAt, answeredAt: Date.now() });
      await sleep(PAUSE_MS);
    }
  }

  async progress(...groups: string[]): Promise<void> {
    const since = Date.now();
    const hasNew = (group: string): boolean => this.flags.some((flag) => flag.group === group && flag.sentAt > since);
    if (!(await until(() => groups.every(hasNew), HANG_MS))) throw new Error(`no write succeeds: ${groups.join(", ")}`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#loops);
  }
}

export async function revertMistake(scene: Scene): Promise<void> {
  const { oslo, berlin, ledger } = scene;
  await oslo.run(`coppice set ${SHOP} checkout true --ack 1; coppice set ${BETA} search true --ack 1`);
  const flags = await revertUnderWrites(scene);
  const [from, to] = [Date.parse(oslo.variables["FROM"] ?? ""), Date.parse(oslo.variables["TO"] ?? "")];
  const within = flags.filter(({ sentAt, answeredAt }) => sentAt > from && answeredAt < to);
  const outside = flags.filter(({ sentAt, answeredAt }) => answeredAt < from || sentAt > to);
  expect(within).not.toEqual([]);
  for (const id of [SHOP, BETA]) {
    const value = JSON.parse(await berlin.run(`coppice get ${id} --consistency 1`)) as object;
    const lost = outside.filter(({ group, key }) => group === id && !(key in value));
    const stayed = within.filter(({ group, key }) => group === id && key in value);
    expect({ lost, stayed }).toEqual({ lost: [], stayed: [] });
    // Each later comparison expects it at every node.
    ledger.typed.set(id, value);
  }
}

async function revertUnderWrites({ oslo, berlin, page }: Scene): Promise<readonly Flag[]> {
  // Only the deleting node writes to the deleted map: a deletion itself drops the writes that are concurrent with it.
  await using service = new Service([
    [oslo.endpoint, SHOP],
    [berlin.endpoint, SHOP],
    [berlin.endpoint, BETA],
  ]);
  await berlin.run("coppice token create --scope write --label deploy > deploy.token");
  await service.progress(SHOP, BETA);
  await berlin.run(`coppice do ${SHOP} clear --token-file deploy.token`);
  await service.progress(SHOP, BETA);
  await berlin.run(`coppice delete ${BETA} --token-file deploy.token`);
  await service.progress(SHOP);
  await until(async () => (await request(oslo.endpoint, groupPath(BETA))).status === 410, HANG_MS);

  const [deletion = [], clearing = []] = (await page.typeThrough("coppice history"))
    .split("\n")
    .map((line) => line.split(/ +/));
  Object.assign(oslo.variables, { FROM: clearing[0], TO: deletion[1] });
  await page.typeThrough("get flags/beta");
  page.skipThrough("get orders/count");
  await service.progress(SHOP, BETA);
  return service.flags;
}
