// Servers of a fleet in real processes, on one PostgreSQL, take writes of HTTP callers, clients and editors under faults.
import { existsSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { coppice } from "../../harness/children.ts";
import { UsageError } from "../../harness/options.ts";
import type { Finding } from "../../harness/report.ts";
import { until } from "../../harness/waiting.ts";
import { Random } from "../../simulation/random.ts";
import { PGBOUNCER, hasPostgres, postgresUrl, startPostgres } from "../../support/postgres-server.ts";
import type { Checker, Round } from "../checker.ts";
import { Deck } from "../deck.ts";
import { Loops } from "../loops.ts";
import { Callers } from "./callers.ts";
import { Client } from "./client.ts";
import { Database } from "./database.ts";
import { Deployment } from "./deployment.ts";
import { Editor } from "./editor.ts";
import { Expectations } from "./expectations.ts";
import { FAULTS, type Fault, inject } from "./faults.ts";
import { type Witnesses, judge } from "./oracle.ts";

interface Options {
  readonly roundSeconds: number;
  readonly servers: number;
  readonly patience: number;
  readonly pgbouncer: boolean;
}

/** An acknowledged group is deleted from the database, a request is repeated with another idempotency key, or a server ends. */
const PLANTS = ["drop", "double", "exit"] as const;
type Plant = (typeof PLANTS)[number];
type FleetRound = Round<Options, Fault, Plant>;

export const fleet: Checker<Options, Fault, Plant> = {
  name: "fleet",
  options: {
    roundSeconds: [120, "how long a round injects faults; it lasts until each has happened"],
    servers: [3, "processes"],
    patience: [120, "seconds that readers may take to converge"],
    pgbouncer: [false, "connects the servers through PgBouncer in transaction mode"],
  },
  faults: FAULTS,
  optionalFaults: [],
  plants: PLANTS,
  async run(round) {
    const { seed, options, folder, report, faults } = round;
    if (!hasPostgres) throw new UsageError("the fleet's checker needs PostgreSQL in /usr/lib/postgresql");
    if (options.pgbouncer && !existsSync(PGBOUNCER)) throw new UsageError(`--pgbouncer needs ${PGBOUNCER}`);
    const database = new Database(await startPostgres(folder));
    const deployment = new Deployment(database, new Random(seed, "balancer"));
    const [clients, editors]: [Client[], Editor[]] = [[], []];
    try {
      if (faults.includes("failover") || faults.includes("switchover")) await database.addStandby();
      if (options.pgbouncer) await database.addPooler(report);
      await deployment.start(options.servers, folder, report);
      for (const user of ["ann", "bob", "cy"])
        clients.push(await Client.start(user, join(folder, user), deployment, report));
      for (const group of ["doc0", "doc0", "doc1", "doc1"]) editors.push(new Editor(group, deployment.balancer.port));
      await check(round, deployment, clients, editors);
    } finally {
      for (const editor of editors) editor.close();
      await Promise.all([...clients, deployment].map((each) => each.close()));
    }
  },
};

async function check(round: FleetRound, deployment: Deployment, clients: Client[], editors: Editor[]): Promise<void> {
  const { seed, options, report } = round;
  const expectations = new Expectations();
  const callers = new Callers(deployment, expectations, report);
  const witnesses = {
    servers: deployment.servers,
    clients,
    editors,
    expectations,
    registerValues: callers.registerValues,
  };
  await callers.createRegister(new Random(seed, "register"));
  const writers = startWriters(round, callers, witnesses);
  try {
    await injectFaults(round, deployment);
  } finally {
    await writers.stop();
  }
  await plantError(round, deployment, callers);
  await deployment.ready();

  let findings: Finding[] = [];
  await until(async () => (findings = await judge(witnesses)).length === 0, options.patience * 1000, 500);
  for (const finding of findings) report.violation(...finding);
  const { isDone, output } = await coppice("check", "--fleet", postgresUrl(deployment.database.primary.port));
  if (!isDone) report.violation("DAMAGED", `coppice check: ${output}`);
}

function startWriters({ seed, report }: FleetRound, callers: Callers, witnesses: Witnesses): Loops {
  const { clients, editors, expectations } = witnesses;
  type Step = (random: Random) => Promise<void> | void;
  const times = (count: number, step: Step): Step[] => Array.from({ length: count }, () => step);
  const steps = [
    ...times(4, (random) => callers.append(random)),
    ...times(3, (random) => callers.addToSet(random)),
    ...times(2, () => callers.compareAndSet()),
    ...times(2, (random) => callers.read(random)),
    ...[...clients, ...editors].map(
      (writer): Step =>
        (random) =>
          writer.write(expectations, random),
    ),
  ];
  const loops = new Loops(report);
  for (const [index, step] of steps.entries()) {
    const random = new Random(seed, `writer ${index}`);
    loops.start(async () => {
      await step(random);
      await sleep(100 + random.int(200));
    });
  }
  return loops;
}

async function injectFaults(
  { seed, options, faults, report, signal }: FleetRound,
  deployment: Deployment,
): Promise<void> {
  const random = new Random(seed, "faults");
  const deck = new Deck(faults, random);
  const { roundSeconds } = options;
  const end = performance.now() + roundSeconds * 1000;
  while (!signal.aborted && (performance.now() < end || !deck.hasDealtAll)) {
    const [fault, server] = [deck.deal(), random.pick(deployment.servers)];
    // A fault must meet writes that are under way, so its server first works for a while.
    await deployment.ready([server]);
    await sleep(1000 + random.int(2000));
    if (fault === undefined) continue;
    report.count("faults", fault);
    report.note(`fault: ${fault} (${server.name})`);
    await inject(fault, { deployment, server, random, roundSeconds });
  }
}

async function plantError({ seed, plant }: FleetRound, deployment: Deployment, callers: Callers): Promise<void> {
  if (plant === undefined) return;
  if (plant === "exit") return await deployment.servers[0]?.fail();
  await callers.append(new Random(seed, "plant"), "planted", plant === "double" ? 2 : 1);
  if (plant !== "drop") return;
  const deletions = ["groups", "journal", "snapshots"].map(
    (table) => `DELETE FROM coppice_fleet.${table} WHERE key LIKE '%planted%';`,
  );
  // The servers must lose their copies in memory too. After their restart, nobody asks for the group before the oracle does.
  for (const server of deployment.servers) server.signal("SIGKILL");
  await deployment.database.primary.sql(deletions.join(""));
}
