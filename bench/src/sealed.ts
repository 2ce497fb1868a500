/** What encryption costs: the same work in a plain and in an encrypted group, by CPU time and bytes, beside the goals. */
import {
  type AnyCrdtType,
  type Node,
  type Replica,
  createMemoryNetwork,
  createNode,
  encodeGroupId,
  lwwMap,
  memoryStorage,
  sealedLog,
} from "coppice";
import { createKey, sealed } from "coppice/sealed";
import { yjsDoc } from "coppice/yjs";
import type { Doc } from "yjs";
import { cpuNs, median } from "./replication/figure.ts";

const [WRITES, SENT_WRITES, ROUNDS] = [30_000, 4000, 5];
const GROUP_KEY = encodeGroupId("g");
const keys = [createKey()];

interface Workload {
  readonly type: AnyCrdtType;
  write(mutator: never, index: number): unknown;
}

const map: Workload = {
  type: lwwMap<string>(),
  write: (mutator: { set(key: string, value: string): void }, index) =>
    mutator.set(`key${index % 1000}`, `value ${index}`),
};
const typing: Workload = {
  type: yjsDoc({ t: "text" }),
  write: ({ doc }: { doc: Doc }, index) => doc.getText("t").insert(index, "x"),
};

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

/** Members around one that has no key. `sent` counts the bytes of the writers. */
class Lab implements AsyncDisposable {
  sent = 0;
  readonly #network = createMemoryNetwork();
  readonly #nodes: Node[] = [];

  async start(name: string, isCounted: boolean): Promise<Node> {
    const transport = this.#network.transport(name);
    const send = transport.send.bind(transport);
    if (isCounted) transport.send = (link, frame) => ((this.sent += frame.length), send(link, frame));
    const node = await createNode({
      types: [sealedLog, map.type, typing.type],
      storage: memoryStorage(),
      transport,
      peerExchange: false,
    });
    this.#nodes.push(node);
    return node;
  }

  async converged(): Promise<void> {
    const deadline = Date.now() + 60_000;
    while (new Set(this.#nodes.map((node) => node.group("g")?.digest)).size > 1) {
      if (Date.now() > deadline) throw new Error("the nodes did not converge");
      await new Promise((resolve) => setTimeout(resolve, 2));
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#nodes.map((node) => node.close()));
  }
}

async function fill(node: Node, type: AnyCrdtType, work: Workload): Promise<Replica<unknown, never, unknown>> {
  const replica = (await node.open("g", type)) as Replica<unknown, never, unknown>;
  for (let index = 0; index < WRITES; index++) {
    replica.mutate((mutator) => void work.write(mutator, index));
    // At most one checkpoint is made in a tick, so a single tick would leave their cost out.
    if (index % 100 === 99) await turn();
  }
  return replica;
}

async function writeUs(type: AnyCrdtType, work: Workload): Promise<number> {
  await using node = await createNode({});
  const before = cpuNs();
  await fill(node, type, work);
  return (cpuNs() - before) / WRITES / 1000;
}

/** The bytes sent for each write, and the largest state that a newcomer would have got meanwhile. */
async function traffic(
  type: AnyCrdtType,
  work: Workload,
  writers: number,
): Promise<{ bytes: number; state: Uint8Array }> {
  await using lab = new Lab();
  const keeper = await lab.start("keeper", false);
  const replicas: Replica<unknown, never, unknown>[] = [];
  for (let index = 0; index < writers; index++) {
    const node = await lab.start(`writer${index}`, true);
    replicas.push(index === 0 ? await fill(node, type, work) : ((await node.open("g", type)) as never));
    await node.connect("memory:/keeper");
  }
  await lab.converged();
  const stored: AnyCrdtType = type.name === "sealed" ? sealedLog : type;
  const kept = await keeper.open("g", { ...stored, view: (state) => () => stored.encode(state) });
  let state: Uint8Array = new Uint8Array(0);
  lab.sent = 0;
  for (let round = 0, index = WRITES; index < WRITES + SENT_WRITES; round++) {
    for (const replica of replicas) replica.mutate((mutator) => void work.write(mutator, index++));
    await turn();
    const body = round % 20 === 0 ? kept.read((encode: () => Uint8Array) => encode()) : state;
    if (body.length > state.length) state = body;
  }
  await lab.converged();
  return { bytes: lab.sent / SENT_WRITES, state };
}

function openMs(type: AnyCrdtType, state: Uint8Array): number {
  const once = (): number => {
    const before = cpuNs();
    const bound = type.forGroup?.(GROUP_KEY) ?? type;
    if (Object.keys(bound.value(bound.decode(state)) as object).length !== 1000)
      throw new Error("the map is incomplete");
    return (cpuNs() - before) / 1e6;
  };
  return median(Array.from({ length: 21 }, once));
}

/** Rewrites a map of 3.9 MB three times over, so that its checkpoints are as large as they can be. */
async function longestWriteMs(type: AnyCrdtType): Promise<number> {
  await using node = await createNode({});
  const replica = await node.open("g", type);
  let longest = 0;
  for (let index = 0; index < 1560; index++) {
    const [value, before] = [String(index).padEnd(10_000, "x"), cpuNs()];
    replica.mutate((mutator: Map<string, string>) => void mutator.set(`key${index % 390}`, value));
    longest = Math.max(longest, cpuNs() - before);
    await turn();
  }
  return longest / 1e6;
}

function report(what: string, unit: string, [plain, encrypted]: readonly number[], max: number, goal: string): void {
  const show = (value: number = 0): string => `${value.toFixed(value < 100 ? 1 : 0)} ${unit}`;
  console.log(
    `| ${what} | ${show(plain)} | ${show(encrypted)} | ${goal} | ${(encrypted ?? 0) <= max ? "met" : "missed"} |`,
  );
}

const both = ({ type }: Workload): [AnyCrdtType, AnyCrdtType] => [type, sealed(type, keys)];

console.log("| | plain | encrypted | goal | |\n| --- | --- | --- | --- | --- |");
for (const [what, work] of [
  ["a write to a map of 1 000 keys", map],
  ["a keystroke in Yjs", typing],
] as const) {
  const times: [number[], number[]] = [[], []];
  for (let round = 0; round < ROUNDS; round++)
    for (const [index, type] of both(work).entries()) times[index]?.push(await writeUs(type, work));
  report(what, "µs", times.map(median), median(times[0]) + 25, "25 µs more");
}
for (const [what, work, writers] of [
  ["a write", map, 1],
  ["a keystroke", typing, 1],
  ["a write, three writers", map, 3],
] as const) {
  const [plainType, sealedType] = both(work);
  const [plain, encrypted] = [await traffic(plainType, work, writers), await traffic(sealedType, work, writers)];
  report(`sent for ${what}`, "B", [plain.bytes, encrypted.bytes], 2.5 * plain.bytes, "2.5 times");
  if (work !== map || writers > 1) continue;
  const sizes = [plain.state.length / 1000, encrypted.state.length / 1000] as const;
  report("the map for a newcomer, at most", "kB", sizes, 4 * sizes[0], "4 times");
  report("opening that map", "ms", [openMs(plainType, plain.state), openMs(sealedType, encrypted.state)], 10, "10 ms");
}
const longest: number[] = [];
for (const type of both(map)) longest.push(await longestWriteMs(type));
report("the longest write, with checkpoints of 3.9 MB", "ms", longest, 50, "50 ms");
console.log("\ntest/package/sizes.deep.test.ts measures the download of a page.");
