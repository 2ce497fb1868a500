// Clients that work offline write to tables, counters, logs and texts, and undo, while links, devices and servers fail.
import { setTimeout as sleep } from "node:timers/promises";
import { until } from "../../harness/waiting.ts";
import { Random } from "../../simulation/random.ts";
import type { Checker, Round } from "../checker.ts";
import { Deck } from "../deck.ts";
import { auditOwnWrites, auditSaved } from "./audits.ts";
import { awaitSaved, converge } from "./convergence.ts";
import { FAULTS, type Fault, Faults } from "./faults.ts";
import { FIRST_GROUPS } from "./groups.ts";
import { judge } from "./oracle.ts";
import { causeOf } from "./set-aside.ts";
import { provideWebLocks } from "./web-locks.ts";
import { Workload } from "./workload.ts";
import { World } from "./world.ts";

interface Options {
  readonly steps: number;
  readonly servers: number;
  readonly clients: number;
  readonly tabs: number;
  readonly patience: number;
}

/** Clients leave appends out or count twice, or one stays cut off in the end. */
const PLANTS = ["drop", "double", "mute"] as const;
type Plant = (typeof PLANTS)[number];
type ClientsRound = Round<Options, Fault, Plant>;

/** Without one of these, no case of docs/reference/saving.md permits a client to set a write aside. */
const SETTING_ASIDE: readonly Fault[] = ["check", "revoke", "restore", "clock"];
const START_MS_MAX = 120_000;

export const clients: Checker<Options, Fault, Plant> = {
  name: "clients",
  options: {
    steps: [250, "of a round, each with a write or a few"],
    servers: [1, "members that serve the clients"],
    clients: [3, "how many write"],
    tabs: [1, "clients that share a device"],
    patience: [120, "seconds that nodes may take to converge"],
  },
  faults: FAULTS,
  optionalFaults: [],
  plants: PLANTS,
  async run(round) {
    const { seed, options, faults, folder, report } = round;
    provideWebLocks();
    const world = new World({
      seed,
      folder,
      report,
      servers: options.servers,
      tabs: options.tabs,
      hasChecks: faults.includes("check"),
      unloadsGroups: faults.includes("idle"),
      credentialsExpire: faults.includes("tokens"),
    });
    try {
      await world.start(options.clients);
      await writeUnderFaults(round, world);
      await plantError(round, world);
      await conclude(round, world);
    } finally {
      await world.close();
    }
  },
};

async function openEverywhere({ clients: all }: World, groups: readonly string[]): Promise<void> {
  const isOpen = (): boolean => all.flatMap((client) => groups.map((group) => client.handle(group))).every(Boolean);
  const isReady = (): boolean => isOpen() && all.every(({ session }) => session?.node.login === "accepted");
  if (!(await until(isReady, START_MS_MAX))) throw new Error("the clients cannot sign in and open their groups");
}

async function writeUnderFaults({ seed, options, faults: chosen, signal }: ClientsRound, world: World): Promise<void> {
  const [random, plan] = [new Random(seed, "steps"), new Random(seed, "faults")];
  const invalidShare = chosen.includes("check") ? 0.04 : 0;
  const workload = new Workload(world, new Random(seed, "writes"), { invalidShare, undoShare: 0.1, plant: undefined });
  const faults = new Faults(world, workload, plan);
  const events = chosen.filter((fault) => fault !== "check");
  const deck = new Deck(events, plan);
  await openEverywhere(world, FIRST_GROUPS);
  for (let step = 0; step < options.steps && !signal.aborted; step++) {
    await faults.advance(step);
    const client = random.pick(world.clients);
    for (let left = random.chance(0.15) ? 4 : 1; left > 0; left--) workload.write(client);
    await sleep(random.chance(0.3) ? 0 : random.int(60));
    for (const each of world.clients) {
      const isAudited = random.chance(0.03);
      if (!each.isSaved() || !isAudited) continue;
      await auditSaved(world, each);
      if (chosen.includes("links")) each.device.links("reset");
    }
    const handle = client.session?.handles.get(random.pick([...world.history.groups]));
    if (random.chance(0.2) && handle !== undefined) await auditOwnWrites(world, client, handle);
    const fault = plan.chance(Math.min(0.12, 0.03 * events.length)) ? deck.deal() : undefined;
    if (fault !== undefined) await faults.inject(fault);
  }
  world.report.note("the faults are over");
  for (const { device } of world.clients) device.credentialMs &&= 600_000;
  await faults.advance(Infinity);
  world.network.heal();
  world.backbone.heal();
}

/** After the faults, so that nothing can undo or excuse the wrong write. */
async function plantError({ seed, plant }: ClientsRound, world: World): Promise<void> {
  const [client] = world.clients;
  if (plant === undefined || client === undefined) return;
  const workload = new Workload(world, new Random(seed, "plant"), { invalidShare: 0, undoShare: 0, plant });
  const group = plant === "double" ? workload.counter : "log/0";
  await openEverywhere(world, [group]);
  if (plant === "mute") client.device.links("partition");
  workload.write(client, group);
}

async function conclude({ options, faults, report }: ClientsRound, world: World): Promise<void> {
  const { history } = world;
  const patienceMs = options.patience * 1000;
  // A client must send the writes of closed groups without the program opening them.
  await awaitSaved(world, patienceMs, "before all groups are opened");
  await world.addClient();
  const values = await converge(world, patienceMs);
  for (const client of world.clients) await client.readSetAside();

  const { findings, missing, setAside } = judge(history, values, options.servers);
  for (const finding of findings) report.violation(...finding);
  report.count("checks", "claims of being saved", history.claims.length);
  const maySetAside = faults.some((fault) => SETTING_ASIDE.includes(fault));
  for (const write of setAside) {
    const cause = causeOf(write, history, missing);
    report.count("valid writes set aside", cause);
    report.note(`#${write.id} was set aside: ${cause}`);
    if (!maySetAside)
      report.violation("SET_ASIDE", `#${write.id} of ${write.author.name}, although no fault permits that`);
  }
}
