// The runbook's "A fleet must return to an earlier time", under steady writes at two servers.
import { chmodSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { coppice } from "../daemon/daemon.test-support.ts";
import { TOKEN, startServer } from "../daemon/fleet.test-support.ts";
import { LoopbackProxy } from "../support/loopback-proxy.ts";
import {
  type PostgresServer,
  hasPostgres,
  postgresUrl,
  startPostgres,
  takeBaseBackup,
} from "../support/postgres-server.ts";
import { temporaryDirectory } from "../support/temporary.ts";
import { compare } from "./comparison.ts";
import type { Endpoint } from "./endpoint.ts";
import { Ledger, type Loss } from "./ledger.ts";
import { Writer } from "./writer.ts";

const GROUPS = 100;

async function run(database: PostgresServer, ...args: string[]): Promise<void> {
  const { status, err } = await coppice([...args, "--fleet", postgresUrl(database.port)]);
  if (status !== 0) throw new Error(`${args.join(" ")}: ${err}`);
}

/** Steps 1 and 2, with writes between the base backup and the time, and after it. */
async function recoverEarlier(primary: PostgresServer, writer: Writer): Promise<[PostgresServer, time: number]> {
  const recover = await takeBaseBackup(primary);
  await writer.progress();
  const time = Date.now();
  await writer.progress();
  const recovered = await recover(new Date(time));
  onTestFinished(() => recovered.stop("immediate"));
  await expect.poll(() => recovered.sql("SELECT pg_is_in_recovery()"), { interval: 250 }).toBe("f");
  await run(recovered, "check");
  return [recovered, time];
}

async function undoMistake(primary: PostgresServer, writer: Writer): Promise<Loss> {
  const [recovered, time] = await recoverEarlier(primary, writer);
  const file = join(temporaryDirectory("export"), "earlier.coppice");
  await run(recovered, "export", file);
  const begunAt = Date.now();
  await run(primary, "import", file, "--prefix", "orders/", "--overwrite", "--renew", "--empty-newer");
  const endedAt = Date.now();
  return {
    mustLose: ({ group, sentAt, answeredAt }) => group.startsWith("orders/") && sentAt > time && answeredAt < begunAt,
    mayLose: ({ group, sentAt, answeredAt }) => group.startsWith("orders/") && answeredAt >= time && sentAt <= endedAt,
  };
}

test.runIf(hasPostgres)(
  "a fleet that returns to an earlier time loses only later writes",
  { timeout: 600_000 },
  async () => {
    const work = temporaryDirectory("fleet-restore");
    chmodSync(work, 0o755);
    const first = await startPostgres(work);
    let primary = first;
    onTestFinished(() => (primary === first ? first.stop("immediate") : undefined));
    await using address = await LoopbackProxy.open(0, () => primary.port);
    const start = async (name: string): Promise<Endpoint> => {
      const { ready } = await startServer(postgresUrl(address.port));
      return { name, url: ready.url ?? "", token: TOKEN };
    };
    const servers = await Promise.all([start("a"), start("b")]);
    const ledger = new Ledger();
    const writer = new Writer(ledger, () => servers);
    await writer.createGroups(servers[0], GROUPS);

    await compare(servers, ledger, await writer.during(() => undoMistake(first, writer)));

    const replaceDatabase = async (): Promise<Loss> => {
      const [recovered, time] = await recoverEarlier(first, writer);
      await first.stop("immediate");
      const lostAt = Date.now();
      primary = recovered;
      return {
        mustLose: ({ sentAt, answeredAt }) => sentAt > time && answeredAt < lostAt,
        mayLose: ({ sentAt, answeredAt }) => answeredAt >= time && sentAt <= lostAt,
      };
    };
    await compare(servers, ledger, await writer.during(replaceDatabase));
  },
);
