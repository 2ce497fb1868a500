/**
 * How time grows with size: each task at three sizes ten times apart, and the exponent between them, where 1 is linear.
 * Exponents are of processor time, which other programs on the machine change least.
 *
 * Run: `npm run bench -- growth [--only section,…] [--json FILE]`.
 */
import type { Timing } from "./growth/worker-main.ts";
import { inDirectory } from "./replication/directory.ts";
import type { Figure } from "./replication/figure.ts";
import { runSections } from "./replication/sections.ts";
import { Worker } from "./replication/worker.ts";

const EXPONENT_MAX = 1.1;
const JOINING_MB_MAX = 350;
const WORKER = new URL("growth/worker-main.js", import.meta.url);

interface Size {
  readonly groups: number;
  readonly keys: number;
  readonly valueBytes: number;
}

/** The life of some contents, in fresh processes: written, snapshotted, loaded again, and sent to a new peer. */
function measure(size: Size): Promise<Map<string, Timing>> {
  return inDirectory(async (path) => {
    const timings = new Map<string, Timing>();
    const note = (task: string, timing: Timing): void => {
      timings.set(task, timing);
      const [ms, cpuMs, turnMs] = [timing.ms, timing.cpuMs, timing.turnMs].map(Math.round);
      console.error(
        `${size.groups} x ${size.keys} keys, ${task}: ${ms} ms, processor ${cpuMs}, longest turn ${turnMs}`,
      );
    };
    using writer = new Worker(WORKER);
    await writer.ask("start", { directory: `${path}/host` });
    note("write", await writer.ask("write", size));
    note("snapshot", await writer.ask("snapshot"));
    await writer.ask("close");
    await writer.kill();
    using loader = new Worker(WORKER);
    await loader.ask("start", { directory: `${path}/host` });
    note("load", await loader.ask("load"));
    await loader.ask("close");
    await loader.kill();
    // Another process, which reads from its disk at every size: the loader would have all of a few groups in memory.
    using host = new Worker(WORKER);
    using peer = new Worker(WORKER);
    const address = await host.ask<string>("start", { directory: `${path}/host` });
    await peer.ask("start", { directory: `${path}/peer` });
    await host.ask("begin");
    note("new peer, receiving", await peer.ask("join", { address, ...size }));
    note("new peer, sending", await host.ask("end"));
    await Promise.all([host.kill(), peer.kill()]);
    return timings;
  });
}

async function growth(
  what: string,
  largest: number,
  sizeOf: (count: number) => Size,
  joiningMbMax?: number,
): Promise<Figure[]> {
  const figures = new Map<string, Figure[]>();
  let smaller: ReadonlyMap<string, Timing> | undefined;
  for (const count of [largest / 100, largest / 10, largest]) {
    const timings = await measure(sizeOf(count));
    for (const [task, { ms, cpuMs, turnMs }] of timings) {
      const before = smaller?.get(task);
      const exponent = before && Math.log10(cpuMs / before.cpuMs);
      const figure: Figure = {
        name: `${task}, ${count} ${what}`,
        measures: `longest turn: ${turnMs.toFixed(0)} ms`,
        value: ms,
        unit: "ms",
        cpuNs: (cpuMs * 1e6) / count,
        ...(exponent !== undefined && {
          goal: { text: `exponent ${exponent.toFixed(2)} <= ${EXPONENT_MAX}`, isMet: exponent <= EXPONENT_MAX },
        }),
      };
      figures.set(task, [...(figures.get(task) ?? []), figure]);
    }
    smaller = timings;
  }
  const value = smaller?.get("new peer, receiving")?.peakMb ?? Number.NaN;
  const memory: Figure = {
    name: `new peer, peak memory, ${largest} ${what}`,
    measures: "process: resident size",
    value,
    unit: "MB",
    ...(joiningMbMax !== undefined && { goal: { text: `<= ${joiningMbMax} MB`, isMet: value <= joiningMbMax } }),
  };
  return [...figures.values(), memory].flat();
}

await runSections(
  new Map([
    ["groups", () => growth("groups", 100_000, (groups) => ({ groups, keys: 4, valueBytes: 8 }), JOINING_MB_MAX)],
    ["keys", () => growth("keys", 1_000_000, (keys) => ({ groups: 1, keys, valueBytes: 8 }))],
    ["bytes", () => growth("kB", 250_000, (keys) => ({ groups: 1, keys, valueBytes: 1000 }))],
  ]),
);
