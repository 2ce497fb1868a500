/** What an idle space costs a device: two people with two devices each, in this process, with LevelDB and libp2p on loopback. */
import { mkdtemp, readdir, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { type Node, createNode, lwwMap } from "coppice";
import { levelStorage } from "coppice/level";
import { type Pairing, libp2pTransport, pairing } from "coppice/libp2p";
import { type Spaces, openSpaces } from "coppice/spaces";
import { cpuNs } from "./replication/figure.ts";

const [SPACES, DEVICES, IDLE_SECONDS] = [40, 4, 30];
const map = lwwMap<string>();
const root = await mkdtemp(join(tmpdir(), "coppice-spaces-"));
setFlagsFromString("--expose-gc");
const collect = runInNewContext("gc") as () => void;

interface Device {
  readonly node: Node;
  readonly devices: Pairing;
  readonly spaces: Spaces;
}

async function start(name: string, sibling?: Device): Promise<Device> {
  const optionsOf = (id: string) => ({ types: [map], storage: levelStorage(join(root, name, id)), onNotice() {} });
  const devices = pairing();
  const transport = libp2pTransport({ listen: ["/ip4/127.0.0.1/tcp/0"], admission: devices });
  const node = await createNode({ ...optionsOf("own"), transport });
  if (sibling !== undefined) await devices.join(await sibling.devices.invite());
  return { node, devices, spaces: await openSpaces(devices, optionsOf) };
}

const [ann, bob] = [await start("ann"), await start("bob")];
const all = [ann, bob, await start("ann-phone", ann), await start("bob-phone", bob)];

async function addSpaces(count: number): Promise<void> {
  for (let made = 0; made < count; made++) {
    const space = await ann.spaces.create("Household", { as: "Ann" });
    await bob.spaces.join(await space.invite("Bob"));
    await (await space.node.open("list", map)).mutate((list) => list.set("milk", "2"));
  }
  const isLinked = ({ spaces }: Device): boolean =>
    spaces.list().filter(({ node }) => node.peers().length === DEVICES - 1).length === ann.spaces.list().length;
  for (let waits = 0; !all.every(isLinked); waits++) {
    if (waits === 1200) throw new Error("the devices have not all linked after two minutes");
    await sleep(100);
  }
}

/** Bytes, open files and CPU time of the whole process, after a pause in which V8 gives back what it does not need. */
async function idle(): Promise<Record<"resident" | "heap" | "files" | "cpuMs", number>> {
  await sleep(IDLE_SECONDS * 1000);
  const before = cpuNs();
  await sleep(IDLE_SECONDS * 1000);
  const cpuMs = (cpuNs() - before) / 1e6 / IDLE_SECONDS;
  collect();
  await sleep(1000);
  const { rss, heapUsed, external } = process.memoryUsage();
  return { resident: rss, heap: heapUsed + external, files: (await readdir("/dev/fd")).length, cpuMs };
}

try {
  // The first space pays for code that is loaded and compiled once.
  await addSpaces(1);
  const before = await idle();
  await addSpaces(SPACES);
  const after = await idle();
  const each = (figure: keyof typeof after, unit: number): string =>
    ((after[figure] - before[figure]) / SPACES / DEVICES / unit).toFixed(2);
  console.log(`One of ${SPACES} idle spaces costs a device:`);
  console.log(
    `${each("resident", 1e6)} MB of resident memory (goal: 1), of which ${each("heap", 1e6)} MB are JavaScript's`,
  );
  console.log(`${each("files", 1)} open files, and ${each("cpuMs", 1)} ms of CPU time a second`);
} finally {
  await Promise.all(all.map(({ node }) => node.close()));
  await rm(root, { recursive: true });
}
