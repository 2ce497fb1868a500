// Reads every entry and snapshot of a fleet, and reports damage. Servers may run meanwhile.
import { decodeGroupKey, formatGroupId } from "../group-id.ts";
import type { CheckOptions, CheckReport, Finding } from "../maintenance/check.ts";
import { corruption } from "../store/group-reader.ts";
import { READ_GROUPS } from "./fleet-groups.ts";
import { fleetMarks } from "./fleet-marks.ts";
import { rowPages } from "./pages.ts";
import type { SharedGroup, SharedJournal } from "./shared-journal.ts";
import { decodeSharedEntry, decodeSharedSnapshot } from "./shared-records.ts";

const FINDINGS_MAX = 10_000;

/** `journal` is open. */
export async function checkFleet(journal: SharedJournal, options: CheckOptions = {}): Promise<CheckReport> {
  const report = { groups: 0, records: 0, bytes: 0, damaged: 0, findings: [] as Finding[] };
  const add = ({ key, epoch }: SharedGroup, kind: Finding["kind"], bytes: number, reason: string): void => {
    const group = formatGroupId(decodeGroupKey(key));
    if (report.damaged++ < FINDINGS_MAX) report.findings.push({ group, kind, place: key, epoch, bytes, reason });
  };
  const check = async (group: SharedGroup, kind: Finding["kind"], bytes: number, decode: () => unknown) => {
    report.records++;
    report.bytes += bytes;
    try {
      await decode();
    } catch (error) {
      add(group, kind, bytes, corruption(error));
    }
  };
  const checkSnapshot = async (group: SharedGroup): Promise<void> => {
    const { snapshot } = group;
    if (snapshot !== undefined) {
      await check(group, "snapshot", snapshot.body.length, () => decodeSharedSnapshot(group, snapshot));
    }
  };
  for await (const rows of rowPages(journal, { limit: READ_GROUPS, signal: options.signal })) {
    const reads = rows.filter(({ epoch }) => epoch % 2 === 1).map(({ key }) => ({ key, after: -1 }));
    for (const group of await journal.read(reads.map((read) => ({ ...read, older: true })))) {
      report.groups++;
      if (group.cut < group.base) await checkSnapshot(group);
      for (const entry of group.entries)
        await check(group, "journal", entry.length, () => decodeSharedEntry(group, entry));
    }
    for (const group of await journal.read(reads)) {
      if (group.snapshot === undefined && group.cut < group.base) add(group, "snapshot", 0, "the snapshot is missing");
      await checkSnapshot(group);
    }
    options.onProgress?.({ groups: report.groups, records: report.records, bytes: report.bytes });
  }
  return (await fleetMarks(journal).list()).length > 0 ? { ...report, hasUnfinishedImport: true } : report;
}
