// The process of one server; see `service.ts`.
import { setTimeout as sleep } from "node:timers/promises";
import type { Host } from "../ageing/system.ts";
import { answerCommands } from "../replication/commands.ts";
import { cpuNs } from "../replication/figure.ts";
import type { Usage } from "./service.ts";
import { type SystemName, startHost } from "./system.ts";

/** A pause is too long by at most this. */
const LOOK_MS = 5;
const QUIET = { forMs: 500, cpuMs: 15 };

let host: Host;
let startNs = 0;
let pauseMs = 0;
let looking: NodeJS.Timeout | undefined;

function threadMs(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1000;
}

answerCommands({
  async start({ name, directory, hasAutomerge }: { name: SystemName; directory: string; hasAutomerge: boolean }) {
    host = await startHost(name, directory, hasAutomerge);
    return host.address;
  },
  close: () => host.close(),
  /** A pause is the CPU time of the main thread between two calls of a timer, so other load on the machine does not count. */
  begin({ findsPause }: { findsPause: boolean }) {
    [startNs, pauseMs] = [cpuNs(), 0];
    let before = threadMs();
    const look = (): void => {
      const now = threadMs();
      [pauseMs, before] = [Math.max(pauseMs, now - before), now];
    };
    if (findsPause) looking = setInterval(look, LOOK_MS);
  },
  end(): Usage {
    clearInterval(looking);
    return { cpuMs: (cpuNs() - startNs) / 1e6, pauseMs };
  },
  /** Answers when the main thread has little to do. */
  async quiet() {
    for (let before = -Infinity, left = 20; threadMs() - before > QUIET.cpuMs && left > 0; left--) {
      before = threadMs();
      await sleep(QUIET.forMs);
    }
  },
  /** Resident bytes after an ordinary collection, which keeps the pages that a busy process needs again. */
  async memory() {
    for (let round = 0; round < 2; round++) {
      gc?.();
      await sleep(100);
    }
    return process.memoryUsage.rss();
  },
});
