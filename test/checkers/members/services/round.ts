// Services write, remove and watch through the HTTP client, while daemons are killed, cut off, removed and replaced.
import { setTimeout as sleep } from "node:timers/promises";
import { until } from "../../../harness/waiting.ts";
import { Random } from "../../../simulation/random.ts";
import type { Checker, Round } from "../../checker.ts";
import { Deck } from "../../deck.ts";
import { Loops } from "../../loops.ts";
import type { Daemon } from "./daemon.ts";
import { Deployment } from "./deployment.ts";
import { FAULTS, type Fault, INJECTORS, LASTING_FAULTS } from "./faults.ts";
import { GROUPS, MAP, pathOf, requestOf } from "./groups.ts";
import { Ledger } from "./ledger.ts";
import { expectRecovery } from "./recovery.ts";
import { Service, type ServiceEnvironment } from "./service.ts";
import { conclude } from "./verdict.ts";
import { Workload } from "./workload.ts";

interface Options {
  readonly roundSeconds: number;
  readonly recovery: number;
  readonly patience: number;
}

/**
 * Additions or removals are acknowledged without being sent; writes are sent twice, or reported as not applied; or a reader
 * knows only the daemon that is about to fail.
 */
const PLANTS = ["drop", "skip-removal", "double", "deny", "stay"] as const;
type Plant = (typeof PLANTS)[number];
type ServicesRound = Round<Options, Fault, Plant>;

const WRITERS = 4;
const JOB_PAUSE_MS_MAX = 500;

export const services: Checker<Options, Fault, Plant> = {
  name: "members --services",
  options: {
    roundSeconds: [60, "how long a round injects faults; it lasts until each has happened"],
    recovery: [30, "seconds after the start of a fault within which every service must work again"],
    patience: [120, "seconds that daemons may take to link and to converge"],
  },
  faults: FAULTS,
  optionalFaults: [],
  plants: PLANTS,
  async run(round) {
    const { options, folder, report, seed } = round;
    const readyWhen = seed % 2 === 0 ? "caught-up" : "serving";
    const deployment = new Deployment({ folder, report, readyWhen, patienceMs: options.patience * 1000 });
    const resolveMsMax = (options.recovery + options.patience) * 1000;
    const environment = { deployment, report, resolveMsMax, ledger: new Ledger(report) };
    const writers: Service[] = [];
    try {
      await deployment.open();
      await createGroups(environment);
      const random = new Random(seed, "services");
      for (let index = 0; index < WRITERS; index++) {
        const first = random.pick(deployment.daemons);
        const kind = {
          isProxied: index % 2 === 1,
          batch: index >= 2,
          usesNodeFetch: (index + (index >> 1) + seed) % 2 === 0,
        };
        const daemons = [first, ...deployment.others(first)];
        writers.push(new Service(`s${index}`, { daemons, ...kind, hasLocalToken: false }, environment));
      }
      const workload = new Workload(writers, environment, round.plant);
      await workUnderFaults(round, workload, environment);
      await conclude(workload, environment);
    } finally {
      for (const { map } of writers) map.close();
      await deployment.close();
    }
  },
};

async function createGroups({ deployment, ledger }: ServiceEnvironment): Promise<void> {
  for (const group of GROUPS) {
    const write = ledger.begin(group, "add", { replicas: 2 });
    const request = { ...requestOf(write), timeoutMs: 30_000 };
    await deployment.insist(deployment.daemons[0] as Daemon, "POST", `${pathOf(group)}/operations`, request);
    ledger.end(write, "acknowledged");
  }
}

async function workUnderFaults(
  round: ServicesRound,
  workload: Workload,
  environment: ServiceEnvironment,
): Promise<void> {
  const { seed, report, signal } = round;
  const loops = new Loops(report);
  const lags = new Random(seed, "lags");
  loops.start(() => environment.deployment.network.lag(lags));
  for (const service of workload.services) {
    const random = new Random(seed, service.name);
    loops.start(async () => {
      await sleep(random.int(JOB_PAUSE_MS_MAX));
      service.checkMap();
      // Jobs that start together can share a batch.
      for (let count = random.chance(0.2) ? 3 : 1; count > 0; count--) workload.startJob(service, random);
    });
  }
  let count = 0;
  const deal = async (faults: readonly Fault[], endMs: number): Promise<void> => {
    const deck = new Deck(faults, new Random(seed, `faults after ${count}`));
    while (!signal.aborted && !(deck.hasDealtAll && performance.now() > endMs)) {
      const fault = deck.deal();
      if (fault === undefined) await sleep(100);
      else await inject(fault, new Random(seed, `fault ${++count}`), { round, workload, environment });
    }
  };
  try {
    await sleep(1500);
    const lasting = round.faults.filter((fault) => LASTING_FAULTS.some((each) => each === fault));
    const passing = round.faults.filter((fault) => !lasting.includes(fault));
    const [startMs, lengthMs] = [performance.now(), round.options.roundSeconds * 1000];
    await deal(passing, startMs + (lengthMs * passing.length) / (round.faults.length || 1));
    if (lasting.length > 0) await workload.prepareForNewMembers();
    await deal(lasting, startMs + lengthMs);
  } finally {
    await loops.stop();
  }
  await workload.ended();
  report.note("the faults are over");
}

async function inject(
  fault: Fault,
  random: Random,
  { round, workload, environment }: { round: ServicesRound; workload: Workload; environment: ServiceEnvironment },
): Promise<void> {
  const { deployment, report } = environment;
  const writers = workload.services;
  // A fault of a daemon that nobody uses would prove little.
  const victim = random.pick(writers).daemon ?? random.pick(deployment.daemons);
  const readers: Service[] = [];
  const watchers: Service[] = [];
  const add = (list: Service[], name: string, hasLocalToken: boolean): Service => {
    const daemons = [victim, ...(round.plant === "stay" ? [] : deployment.others(victim))];
    const kind = { isProxied: random.chance(0.5), batch: random.chance(0.5), usesNodeFetch: random.chance(0.5) };
    const service = new Service(name, { daemons, ...kind, hasLocalToken }, environment);
    list.push(service);
    return service;
  };
  const recover = (...reasons: string[]): Promise<void> => {
    report.note(`${fault} is in effect`);
    add(readers, "the newcomer", false);
    const boundMs = round.options.recovery * 1000;
    return expectRecovery({ fault, victim, reasons, writers, readers, watchers, boundMs }, environment);
  };
  try {
    const reader = add(readers, "the reader", true);
    // Not always, because it makes a pause last until a stream has noticed the silence.
    if (random.chance(0.5)) add(watchers, "the watcher", random.chance(0.5));
    await reader.attempt(() => reader.client.read(MAP));
    await until(
      () => [reader, ...watchers].every(({ map }) => map.status === "live"),
      deployment.environment.patienceMs,
    );
    report.note(`fault: ${fault} of ${victim.storage}`);
    await INJECTORS[fault]({ ...environment, victim, random, recover });
    await deployment.settle();
    for (const service of [...readers, ...watchers]) service.checkMap();
    report.count("faults", fault);
  } finally {
    for (const { map } of [...readers, ...watchers]) map.close();
  }
}
