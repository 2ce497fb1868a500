// Decodes what was read from the shared journal.
import { VersionVector } from "@coppice/crdt";
import type { GroupSnapshot, JournalRecord } from "@coppice/storage";
import { type SharedGroup, decodeSharedEntry, decodeSharedSnapshot } from "@coppice/storage/fleet";
import { type Run, decodeRuns } from "../../core/events/run.ts";

/** The content of a read, checked. With `damage` it holds what came before the damaged record. */
export interface Decoded {
  readonly row: SharedGroup;
  /** Whether it begins with the start of the epoch. */
  readonly isWhole: boolean;
  snapshot: GroupSnapshot | undefined;
  readonly records: Pick<JournalRecord, "count" | "bytes">[];
  readonly runs: Run[];
  damage: Error | undefined;
}

/** Returns a promise only for a row with a snapshot: most rows have a few short entries, which cost less than one. */
export function decodeGroup(row: SharedGroup, isWhole: boolean): Decoded | Promise<Decoded> {
  const decoded: Decoded = { row, isWhole, snapshot: undefined, records: [], runs: [], damage: undefined };
  if (row.snapshot === undefined) return decodeEntries(decoded);
  return decodeSharedSnapshot(row, row.snapshot).then(
    (snapshot) => decodeEntries(Object.assign(decoded, { snapshot })),
    (damage: Error) => Object.assign(decoded, { damage }),
  );
}

/** The events of a whole read. */
export function eventsIn(decoded: Decoded | undefined): VersionVector {
  const vector = decoded?.snapshot?.vector.clone() ?? new VersionVector();
  for (const { actor, lastSeq } of decoded?.runs ?? []) if (lastSeq > vector.get(actor)) vector.set(actor, lastSeq);
  return vector;
}

function decodeEntries(decoded: Decoded): Decoded {
  const { row } = decoded;
  try {
    for (const entry of row.entries) {
      const record = decodeSharedEntry(row, entry);
      for (const run of decodeRuns(record.bytes)) decoded.runs.push(run);
      decoded.records.push(record);
    }
  } catch (error) {
    decoded.damage = error as Error;
  }
  return decoded;
}
