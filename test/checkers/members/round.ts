// Members in real processes, over libp2p and LevelDB, write while they are killed, cut off, copied and restored.
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { UsageError, oneOf } from "../../harness/options.ts";
import { Random } from "../../simulation/random.ts";
import type { Checker, Round } from "../checker.ts";
import { Deck } from "../deck.ts";
import { Loops } from "../loops.ts";
import { Backups } from "./backups.ts";
import { Cluster, SHAPES } from "./cluster.ts";
import { FAULTS, type Fault, inject, switchDirectory } from "./faults.ts";
import { AT_THE_END } from "./oracle.ts";
import { PowerCuts } from "./power-cuts.ts";
import { SmallDisk } from "./small-disk.ts";
import { Workload } from "./workload.ts";

interface Options {
  readonly roundSeconds: number;
  readonly members: number;
  readonly shape: string;
  readonly patience: number;
}

/** Members acknowledge additions to the set without making them, count twice, or sync nothing; or a restore is left out. */
const PLANTS = ["drop", "double", "no-sync", "skip-restore"] as const;
type Plant = (typeof PLANTS)[number];

const WRITERS_PER_MEMBER = 2;
const FAULTS_AT_ONCE = 2;

export const members: Checker<Options, Fault, Plant> = {
  name: "members",
  options: {
    roundSeconds: [60, "how long a round injects faults; it lasts until each has happened"],
    members: [4, "processes, at least 3"],
    shape: ["mesh", `how they are linked: ${SHAPES.join(", ")}`],
    patience: [120, "seconds that members may take to converge"],
  },
  faults: FAULTS,
  optionalFaults: [],
  plants: PLANTS,
  async run(round) {
    const { options, folder, report, plant } = round;
    if (options.members < 3) throw new UsageError("--members takes at least 3");
    const tailBytesMax = round.seed % 2 === 0 ? 1024 : undefined;
    const disk = round.faults.includes("full-disk") ? SmallDisk.mount(join(folder, "small-disk")) : undefined;
    const power = PowerCuts.build(folder);
    const isPossible = (fault: Fault): boolean =>
      fault === "full-disk" ? disk !== undefined : !fault.startsWith("power-cut") || power !== undefined;
    const faults = round.faults.filter(isPossible);
    for (const fault of round.faults.filter((each) => !isPossible(each)))
      report.count(fault === "full-disk" ? "left out without the right to mount" : "left out without cc", fault);
    const cluster = new Cluster({
      folder,
      disk,
      power,
      report,
      plant,
      tailBytesMax,
      patienceMs: options.patience * 1000,
    });
    try {
      await cluster.open(options.members, oneOf("shape", options.shape, SHAPES));
      const workload = new Workload(cluster);
      await writeUnderFaults({ ...round, faults }, cluster, workload);
      await conclude(cluster, workload);
    } finally {
      await cluster.close().finally(() => disk?.unmount());
    }
  },
};

async function writeUnderFaults(
  round: Round<Options, Fault, Plant>,
  cluster: Cluster,
  workload: Workload,
): Promise<void> {
  const { seed, report, signal } = round;
  const writers = new Loops(report);
  for (const member of cluster.members) {
    for (let index = 0; index < WRITERS_PER_MEMBER; index++) {
      const random = new Random(seed, `writer ${index} of ${member.name}`);
      writers.start(async () => {
        await sleep(random.int(120));
        if (member.isReady) await workload.writeAtRandom(member, random);
      });
    }
  }
  const backups = new Backups(cluster, round.plant === "skip-restore");
  const happen = async (fault: Fault, random: Random): Promise<void> => {
    report.note(`fault: ${fault}`);
    await inject(fault, { cluster, workload, backups, random });
    report.count("faults", fault);
  };
  const dealt = round.faults.filter((fault) => fault !== "clock-jump" && fault !== "replace");
  const deck = new Deck(dealt, new Random(seed, "faults"));
  const end = performance.now() + round.options.roundSeconds * 1000;
  const isOver = (): boolean => signal.aborted || (performance.now() > end && deck.hasDealtAll);
  const faults = new Loops(report, isOver);
  let count = 0;
  let twins = 0;
  for (let index = 0; index < FAULTS_AT_ONCE; index++) {
    faults.start(async () => {
      const [fault, random] = [deck.deal(), new Random(seed, `fault ${++count}`)];
      await sleep(200 + random.int(2000));
      // A twin runs until the end, so a round has only one.
      if (fault === undefined || (fault === "copy-beside" && ++twins > 1)) return;
      await happen(fault, random);
    });
  }
  await faults.ended();
  try {
    if (round.faults.includes("replace") && !signal.aborted) await happen("replace", new Random(seed, "replace"));
    // The last restore, too, must meet writers.
    await sleep(2000);
    // Last, because a restore to a time cannot be judged once timestamps are hours off.
    if (round.faults.includes("clock-jump") && !signal.aborted) await happen("clock-jump", new Random(seed, "jump"));
  } finally {
    await writers.stop();
  }
}

async function conclude(cluster: Cluster, workload: Workload): Promise<void> {
  const { report } = cluster;
  report.note("the faults are over");
  const before = report.violations.size;
  let all = await cluster.converge();
  // A directory that is offline still has writes and restores to deliver.
  for (const member of cluster.members.filter(({ spare }) => spare !== undefined)) {
    await switchDirectory(cluster, member, "close");
    all = await cluster.converge();
  }
  const judgeAll = (): void =>
    all.forEach((views, index) => cluster.judge(`${cluster.everyone[index]?.name}`, views, AT_THE_END));
  // Before any further write, which could repair what is wrong.
  judgeAll();
  if (report.violations.size > before) return;
  await Promise.all(cluster.everyone.map((member) => workload.writeEverywhere(member)));
  all = await cluster.converge();
  judgeAll();
}
