// An application whose rows decide about its other groups. Findings need an open job, and so does writing or deleting its report.
import { memoryFleet } from "@coppice/storage/fleet";
import { createNode } from "coppice";
import { checkRows, defineTable, openTable, unchecked } from "coppice/collections";
import { yjsDoc } from "coppice/yjs";
import { sleep, withClockStopped } from "../simulation/fleet/virtual-time.ts";
import type { Device, Site } from "./site.ts";

export const JOBS = defineTable({ name: "jobs", key: "id", schema: unchecked<{ id: string; state: string }>() });
export const FINDINGS = defineTable({ name: "findings", key: "id", schema: unchecked<{ id: number; job: string }>() });
export const REPORT = yjsDoc({ body: "text" });

/** Starts the server. In a fleet, `data` reads through a second one. A check refuses the state `bad`. */
export async function serveJobs(site: Site, isFleet = false) {
  site.types.push(REPORT);
  const stateOf = (id: unknown): string | undefined => jobs.get(String(id))?.state;
  const access: NonNullable<NonNullable<Parameters<typeof createNode>[0]>["access"]> = {
    identify: (id) => ({ id, rules: { write: [["cards"], ["jobs"], ["findings"], ["photos"]] } }),
    async decide(_user, groups) {
      const levels = groups.map(([, id]) => (stateOf(id) === "open" ? "delete" : stateOf(id) ? "read" : "none"));
      await sleep(groups.some(([, id]) => id === "undecided") ? 3_000_000 : 30);
      return levels;
    },
    checks: [
      checkRows(JOBS, ({ after }) => (after?.state === "bad" ? "bad state" : undefined)),
      checkRows(FINDINGS, ({ after }) => (after && stateOf(after.job) !== "open" ? "no open job" : undefined)),
    ],
  };
  const fleet = memoryFleet();
  const join = (name: string) =>
    withClockStopped(() =>
      createNode({
        types: site.types,
        fleet: fleet.journal(),
        clients: site.network.transport(name),
        access,
        onNotice() {},
      }),
    );
  site.access = access;
  if (!isFleet) await site.serve();
  const node = isFleet ? await join("server") : site.server.node;
  const jobs = await openTable(node, JOBS);
  jobs.subscribe(() => node.recheckAccess({ below: ["reports"] }));
  return async function data(reports: readonly string[]) {
    const reader = isFleet ? await join("reader") : node;
    const textOf = (id: string) =>
      reader.open(["reports", id], REPORT).then(
        (report) => report.value().body,
        (error: { code: string }) => error.code,
      );
    return {
      jobs: Object.fromEntries(Array.from((await openTable(reader, JOBS)).rows(), ({ id, state }) => [id, state])),
      findings: Array.from((await openTable(reader, FINDINGS)).rows(), ({ id }) => id),
      reports: await Promise.all(reports.map(textOf)),
    };
  };
}

export async function openJobs({ node }: Device) {
  return { node, jobs: await openTable(node, JOBS), findings: await openTable(node, FINDINGS) };
}
