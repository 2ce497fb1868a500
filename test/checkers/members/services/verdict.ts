// Compares what daemons and services show with the ledger.
import { canonical } from "../../../harness/canonical.ts";
import { until } from "../../../harness/waiting.ts";
import type { GroupView } from "../groups.ts";
import { AT_THE_END, type Duty } from "../oracle.ts";
import type { Daemon } from "./daemon.ts";
import { GROUPS, MAP, pathOf, viewOf } from "./groups.ts";
import type { Service, ServiceEnvironment } from "./service.ts";
import type { Workload } from "./workload.ts";

async function viewAt(daemon: Daemon, group: string, { deployment }: ServiceEnvironment): Promise<GroupView> {
  return viewOf(group, (await deployment.insist(daemon, "GET", `${pathOf(group)}/value`)).body["value"]);
}

/** A daemon that says it has caught up has every write that was replicated before its start. */
export async function judgeRestarted(
  daemon: Daemon,
  startedMs: number,
  environment: ServiceEnvironment,
): Promise<void> {
  const { deployment, ledger, report } = environment;
  const duty: Duty = {
    isComplete: false,
    has: ({ isAcknowledged, ack, endedMs }) => isAcknowledged && typeof ack === "object" && endedMs < startedMs,
  };
  await deployment.insist(daemon, "GET", "/v1/ready");
  for (const group of GROUPS)
    ledger.judge(`${daemon.storage} when ready`, group, await viewAt(daemon, group, environment), duty);
  report.count("checks", "restarted daemons");
}

/** Call it after the last job has ended. */
export async function conclude(workload: Workload, environment: ServiceEnvironment): Promise<void> {
  const { deployment, ledger, report } = environment;
  await deployment.settle();
  for (const group of GROUPS) {
    const views = await Promise.all(deployment.daemons.map((daemon) => viewAt(daemon, group, environment)));
    const view = views[0] as GroupView;
    if (views.some(({ fingerprint }) => fingerprint !== view.fingerprint)) report.violation("DIVERGED", group);
    ledger.judge("the cluster", group, view, AT_THE_END);
    if (group === MAP) await Promise.all(workload.services.map((service) => judgeMap(service, view, environment)));
  }
  await workload.conditions.judgeLists(deployment);
}

async function judgeMap(service: Service, { fingerprint }: GroupView, environment: ServiceEnvironment): Promise<void> {
  const { map, name } = service;
  const isEqual = (): boolean => canonical(Object.fromEntries(map.snapshot())) === fingerprint;
  const isOver = (): boolean => map.status === "closed" || (isEqual() && !map.mayBeStale);
  await until(isOver, environment.deployment.environment.patienceMs);
  service.checkMap();
  if (!isEqual()) environment.report.violation("DIVERGED", `the map of ${name} ends with another value`);
  else if (map.mayBeStale) environment.report.violation("STUCK", `the map of ${name} still says that it may be stale`);
}
