// Compares every group on every node with the ledger, while nothing is written.
import { isDeepStrictEqual } from "node:util";
import { until } from "../harness/waiting.ts";
import { IS_LARGE } from "./size.ts";
import { type Endpoint, HANG_MS, groupPath, inBulk, request } from "./endpoint.ts";
import type { Contents, Ledger, Loss } from "./ledger.ts";

const POLL_MS = IS_LARGE ? 2000 : 250;
const LINES_SHOWN = 20;

interface Page {
  readonly groups: readonly { readonly id: string; readonly digest: string; readonly epoch: number }[];
  readonly next: string | null;
}

/** Throws with the differences, or settles the ledger. */
export async function compare(nodes: readonly Endpoint[], ledger: Ledger, loss: Loss = {}): Promise<void> {
  // Only listings are polled: a read loads its group, which could make up for a failure to replicate.
  const unequal = await untilEqual(() => nodes.map((node) => listGroups(node, "digest")));
  const all = await Promise.all(nodes.map(readContents));
  const differences = [
    ...all.flatMap((contents, at) => ledger.judge(contents, loss).map((line) => `${nodes[at]?.name}: ${line}`)),
    ...unequal,
    ...unequalGroups(all),
  ];
  if (differences.length > 0) {
    throw new Error([`differences: ${differences.length}`, ...differences.slice(0, LINES_SHOWN)].join("\n"));
  }
  if (all[0] === undefined) throw new Error("no node runs");
  ledger.settle(all[0]);
}

/** Repeats the listings until they are equal. Returns the differences that remain if they never are. */
export async function untilEqual(list: () => Promise<Contents>[]): Promise<string[]> {
  let unequal: string[] = [];
  const agree = async (): Promise<boolean> => {
    // A new member lists nothing during its first copy.
    unequal = await Promise.all(list()).then(unequalGroups, (error: Error) =>
      error.message.includes('"NOT_READY"') ? [error.message] : Promise.reject(error),
    );
    return unequal.length === 0;
  };
  await until(agree, HANG_MS, POLL_MS);
  return unequal;
}

export async function listGroups(node: Endpoint, field: "digest" | "epoch"): Promise<Contents> {
  const listed = new Map<string, unknown>();
  for (let after = ""; ;) {
    const { status, body } = await request(node, `/v1/groups?limit=1000${after}`);
    if (status !== 200) throw new Error(`${node.name} lists no groups: ${body}`);
    const { groups, next } = JSON.parse(body) as Page;
    for (const group of groups) listed.set(group.id, group[field]);
    if (next === null) return listed;
    after = `&after=${encodeURIComponent(next)}`;
  }
}

/** A group that cannot be read has the error as its value. */
async function readContents(node: Endpoint): Promise<Contents> {
  const contents = new Map<string, unknown>();
  await inBulk([...(await listGroups(node, "digest")).keys()], async (group) => {
    const { status, body } = await request(node, `${groupPath(group)}/value`);
    contents.set(group, status === 200 ? (JSON.parse(body) as { value: unknown }).value : body);
  });
  return contents;
}

function unequalGroups(all: readonly Contents[]): string[] {
  return [...new Set(all.flatMap((contents) => [...contents.keys()]))]
    .filter((group) => all.some((contents) => !isDeepStrictEqual(contents.get(group), all[0]?.get(group))))
    .map((group) => `UNEQUAL ${group}: ${JSON.stringify(all.map((contents) => contents.get(group)))}`);
}
