// A primary of its own with a synchronous standby.
import { execFile } from "node:child_process";
import { readdirSync, statSync } from "node:fs";
import { dirname } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { freePort, withPostgres } from "./database.ts";
import { type Relay, openRelay } from "./relay.ts";

export interface Pair {
  /** Names both hosts. */
  readonly url: string;
  /** Carries the standby's confirmations. */
  readonly replication: Relay;
  /** Stops the primary, and resolves once the standby accepts writes. */
  switchOver(downMs: number): Promise<void>;
}

export function withStandby<Result>(run: (pair: Pair) => Promise<Result>): Promise<Result> {
  return withPostgres(async ({ url, client, data }) => {
    const [{ uid, gid }, port, copy] = [statSync(data), await freePort(), `${data}-standby`];
    const bin = `/usr/lib/postgresql/${readdirSync("/usr/lib/postgresql").toSorted().at(-1)}/bin`;
    const program = (name: string, ...args: string[]): Promise<unknown> =>
      promisify(execFile)(`${bin}/${name}`, args, { uid, gid, cwd: dirname(data) });
    using replication = await openRelay(url);
    await program("pg_basebackup", "-D", copy, "-d", replication.url, "-R", "-c", "fast");
    await program("pg_ctl", "-D", copy, "-l", `${copy}.log`, "-o", `-h 127.0.0.1 -p ${port} -k ''`, "start");
    try {
      await client.query("ALTER SYSTEM SET synchronous_standby_names = '*'");
      await client.query("SELECT pg_reload_conf()");
      const switchOver = async (downMs: number): Promise<void> => {
        await program("pg_ctl", "-D", data, "stop");
        await sleep(downMs);
        await program("pg_ctl", "-D", copy, "promote");
      };
      return await run({ url: url.replace(/\/postgres$/, `,127.0.0.1:${port}/postgres`), replication, switchOver });
    } finally {
      await program("pg_ctl", "-D", copy, "-m", "immediate", "stop");
    }
  });
}
