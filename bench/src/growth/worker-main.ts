// One node of the growth benchmark: takes commands from its parent, and times them.
import { randomBytes } from "node:crypto";
import { monitorEventLoopDelay } from "node:perf_hooks";
import { setTimeout as sleep } from "node:timers/promises";
import { type Node, createNode, lwwMap } from "coppice";
import { levelStorage } from "coppice/level";
import { libp2pTransport } from "coppice/libp2p";
import { answerCommands } from "../replication/commands.ts";
import { cpuNs, nowNs } from "../replication/figure.ts";

export interface Timing {
  readonly ms: number;
  readonly cpuMs: number;
  /** The longest time for which the event loop did not turn. */
  readonly turnMs: number;
  /** The largest resident size of the process so far. */
  readonly peakMb: number;
}

const TYPE = lwwMap<string>();
/** Keys written before a commit is awaited. */
const BATCH = 2_000;
const LOOK_MS = 5;

let node: Node;
let began = { ns: 0, cpuNs: 0 };
const delays = monitorEventLoopDelay({ resolution: LOOK_MS });
delays.enable();

async function begin(): Promise<void> {
  delays.reset();
  await sleep(2 * LOOK_MS);
  began = { ns: nowNs(), cpuNs: cpuNs() };
}

async function end(): Promise<Timing> {
  const [ms, cpuMs] = [(nowNs() - began.ns) / 1e6, (cpuNs() - began.cpuNs) / 1e6];
  await sleep(2 * LOOK_MS);
  return { ms, cpuMs, turnMs: delays.max / 1e6, peakMb: (process.resourceUsage().maxRSS * 1024) / 1e6 };
}

function timed<Parameters>(
  run: (parameters: Parameters) => Promise<unknown>,
): (parameters: Parameters) => Promise<Timing> {
  return (parameters) =>
    begin()
      .then(() => run(parameters))
      .then(end);
}

answerCommands({
  begin,
  end,
  async start({ directory }: { directory: string }) {
    const transport = libp2pTransport({ listen: ["/ip4/127.0.0.1/tcp/0"], allow: "any" });
    node = await createNode({ types: [TYPE], storage: levelStorage(directory), transport });
    return node.addresses()[0];
  },
  write: timed(async ({ groups, keys, valueBytes }: { groups: number; keys: number; valueBytes: number }) => {
    let text = "";
    for (let group = 0, written = 0; group < groups; group++) {
      const replica = await node.open(["bench", group], TYPE);
      for (let key = 0; key < keys; key++) {
        const at = (written++ % BATCH) * valueBytes;
        if (at === 0) text = randomBytes((BATCH * valueBytes) / 2).toString("hex");
        const value = text.slice(at, at + valueBytes);
        const write = replica.mutate((map) => map.set(`key${key}`, value));
        if (written % BATCH === 0) await write;
      }
    }
  }),
  snapshot: timed(() => node.snapshot()),
  load: timed(() => node.recover()),
  join: timed(async ({ address, groups, keys }: { address: string; groups: number; keys: number }) => {
    await node.connect(address);
    for (let group = 0; group < groups; group++) {
      while (Object.values(node.group(["bench", group])?.vector ?? {})[0] !== keys) await sleep(LOOK_MS);
    }
    await node.sync();
  }),
  close: () => node.close(),
});
