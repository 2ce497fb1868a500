// Whether services work again in time, while one daemon has a fault and the other two are sound.
import { setTimeout as sleep } from "node:timers/promises";
import { HttpClientError } from "coppice/http-client";
import type { Daemon } from "./daemon.ts";
import { MAP, pathOf, requestOf } from "./groups.ts";
import type { Service, ServiceEnvironment } from "./service.ts";

const POLL_MS = 100;

export interface Outage {
  readonly fault: string;
  readonly victim: Daemon;
  /** The values of `Node-Avoid` of which the victim must send one. Empty if it does not respond. */
  readonly reasons: readonly string[];
  readonly writers: readonly Service[];
  /** They only read and watch, so no failed write makes them move. */
  readonly readers: readonly Service[];
  /** They only watch, so no failed read makes them move either. */
  readonly watchers: readonly Service[];
  readonly boundMs: number;
}

/** Call it when the fault has begun. It returns once all services work, or the bound has passed. */
export async function expectRecovery(outage: Outage, environment: ServiceEnvironment): Promise<void> {
  const { fault, victim, reasons, writers, readers, watchers, boundMs } = outage;
  const { report } = environment;
  const sinceMs = Date.now();
  const expect = async (who: string, what: string, test: () => boolean | Promise<boolean>, kind = () => "STUCK") => {
    while (!(await test()) && Date.now() - sinceMs <= boundMs) await sleep(POLL_MS);
    const tookMs = Date.now() - sinceMs;
    report.peak(`longest wait for a ${what}, in ms`, fault, tookMs);
    report.note(`${who} waited ${tookMs} ms for a ${what}`);
    if (tookMs <= boundMs) return;
    report.violation(kind(), `${who} had no ${what} within ${boundMs} ms of ${fault} of ${victim.storage}`);
  };
  const isAvoided = async (): Promise<boolean> => reasons.includes((await victim.ask("GET", pathOf(MAP))).avoid ?? "");
  const waits = writers.flatMap(({ name, succeededMs }) =>
    (["write", "replicated write"] as const).map((what) => expect(name, what, () => succeededMs[what] > sinceMs)),
  );
  if (reasons.length > 0) waits.push(expect("the checker", "Node-Avoid", isAvoided, () => "UNANNOUNCED"));
  const mark = await writeElsewhere(victim, environment);
  for (const service of [...writers, ...readers, ...watchers]) {
    const { name, client, map } = service;
    const reads = async (): Promise<boolean> => {
      const read = await service.attempt(() => client.read(MAP, { key: mark }));
      return !(read instanceof HttpClientError) && read.value === mark;
    };
    const shows = (): boolean => (service.checkMap(), map.get(mark) === mark);
    if (!watchers.includes(service)) waits.push(expect(name, "current read", reads));
    waits.push(expect(name, "current map", shows, () => (map.mayBeStale ? "STUCK" : "STALE")));
  }
  await Promise.all(waits);
}

/** Returns the mark of a write that both sound daemons have, and the victim has not. */
async function writeElsewhere(victim: Daemon, { deployment, ledger }: ServiceEnvironment): Promise<string> {
  const daemon = deployment.others(victim)[0] as Daemon;
  const write = ledger.begin(MAP, "add", { replicas: 1 });
  await deployment.insist(daemon, "POST", `${pathOf(MAP)}/operations`, requestOf(write));
  ledger.end(Object.assign(write, { storage: daemon.storage }), "acknowledged");
  if (deployment.network.isCutOff(victim)) {
    const { body } = await victim.ask("GET", `${pathOf(MAP)}/value?key=${write.mark}`);
    if (body["value"] === write.mark) throw new Error(`a write has passed the cut of ${victim.storage}`);
  }
  return write.mark;
}
