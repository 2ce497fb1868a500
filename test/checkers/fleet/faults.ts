import { spawn } from "node:child_process";
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { adopt } from "../../harness/children.ts";
import type { Random } from "../../simulation/random.ts";
import { PSQL, postgresUrl } from "../../support/postgres-server.ts";
import type { Deployment } from "./deployment.ts";
import type { Server } from "./server.ts";

export const FAULTS = [
  "kill",
  "term",
  "freeze",
  "cut-database",
  "lose-reply",
  "cut-clients",
  "terminate",
  "restart",
  "crash",
  "stall",
  "stall-kill",
  "silence",
  "switchover",
  "failover",
] as const;
export type Fault = (typeof FAULTS)[number];

export interface FaultContext {
  readonly deployment: Deployment;
  readonly server: Server;
  readonly random: Random;
  /** A short round has only short freezes. */
  readonly roundSeconds: number;
}

/** The longest lets a server's claims expire. */
const FREEZE_SECONDS = [2, 12, 33];
/** Long enough for callers to time out and repeat their requests. */
const STALL_MS = 7000;
const CANCEL_WAITS = "SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event = 'SyncRep'";
const END_SESSIONS = "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = 'coppice'";

/** Makes a fault happen, and lasts until it is over. */
export async function inject(fault: Fault, { deployment, server, random, roundSeconds }: FaultContext): Promise<void> {
  const {
    database: { primary: database },
    balancer,
  } = deployment;
  const freezeMs = (): number =>
    1000 * random.pick(FREEZE_SECONDS.filter((seconds, index) => index === 0 || seconds < roundSeconds));
  switch (fault) {
    case "kill":
      return server.signal("SIGKILL");
    case "term":
      return await server.terminate();
    case "freeze":
      server.signal("SIGSTOP");
      await sleep(freezeMs());
      return server.signal("SIGCONT");
    case "cut-database":
      return await server.cutOff(random.int(4000));
    case "lose-reply":
      server.toDatabase.dropReplies();
      await sleep(700);
      server.toDatabase.reset();
      return server.toDatabase.heal();
    case "silence":
      server.toDatabase.cut();
      await sleep(freezeMs());
      // Statements that the server has given up arrive late.
      return server.toDatabase.heal();
    case "switchover":
      return await deployment.database.promote();
    case "failover":
      return await deployment.database.promote(async () => {
        // Commits that the standby lacks become visible, and callers repeat their requests at other servers.
        for (let count = 0; count < 3; count++) await sleep(1000).then(() => database.sql(CANCEL_WAITS));
      });
    case "cut-clients":
      return balancer.reset();
    case "terminate":
      return void (await database.sql(END_SESSIONS));
    case "restart":
    case "crash":
      await database.stop(fault === "crash" ? "immediate" : "fast");
      return await database.start();
    case "stall":
      return await stall(database.port, async () => balancer.reset());
    case "stall-kill":
      return await stall(database.port, async () => {
        server.signal("SIGSTOP");
        // Otherwise its waiting statements would still be committed.
        await database.sql(END_SESSIONS);
        server.signal("SIGKILL");
        await sleep(500);
      });
  }
}

/** Locks the journal as CREATE INDEX does, so that reads go on and writes wait. `last` runs before the lock ends. */
async function stall(port: number, last: () => Promise<void>): Promise<void> {
  const psql = adopt(
    spawn(PSQL, ["-XAtq", "-v", "ON_ERROR_STOP=1", postgresUrl(port)], { stdio: ["pipe", "pipe", "inherit"] }),
  );
  const ended = once(psql, "exit");
  psql.stdin.write("BEGIN; LOCK coppice_fleet.journal IN SHARE MODE; SELECT 'locked';\n");
  const isLocked = await Promise.race([once(psql.stdout, "data").then(() => true), ended.then(() => false)]);
  if (!isLocked) throw new Error("the journal could not be locked");
  await sleep(STALL_MS);
  await last().finally(() => psql.stdin.end());
  await ended;
}
