/**
 * LevelDB's `MANIFEST`, as far as which tables there are, from which key to which each reaches, and which logs it needs. It is a log
 * (log-file.ts) of changes, each a list of fields: a varint says which, then come varints, and bytes with their length.
 */
import { join } from "node:path";
import { withFile } from "../read-errors.ts";
import { manifestOf } from "./log-directory.ts";
import { blocksOf, findRot, wholeWrites } from "./log-file.ts";
import { orNothing, userKey, Varints } from "./table-file.ts";

export interface TableRange {
  readonly from: string | undefined;
  readonly upto: string | undefined;
  readonly bytes: number;
}

export interface Manifest {
  /** By number. */
  readonly tables: ReadonlyMap<number, TableRange>;
  /** Number of the first log that holds what is in no table. */
  readonly firstLog: number;
  /** Number of the last operation at the time of the last change. */
  readonly lastNumber: number;
  /** If so, the other fields have the changes before the damage. An append that a crash has cut short is no damage. */
  readonly isDamaged: boolean;
}

interface Draft {
  readonly tables: Map<number, TableRange>;
  firstLog: number;
  lastNumber: number;
}

const [COMPARATOR, LOG, LAST_NUMBER, COMPACTED, REMOVED, ADDED] = [1, 2, 4, 5, 6, 7];

/** What the `MANIFEST` of a LevelDB says; undefined if `CURRENT` names none that exists. */
export async function parseManifest(path: string): Promise<Manifest | undefined> {
  const name = await manifestOf(path);
  if (!/^MANIFEST-\d+$/.test(name)) return undefined;
  return await withFile(join(path, name), async (file) => {
    const draft: Draft = { tables: new Map(), firstLog: 0, lastNumber: 0 };
    let isDamaged = false;
    const onRecord = wholeWrites(Infinity, (bytes) => {
      isDamaged ||= orNothing(() => change(draft, Uint8Array.from(bytes))) === undefined;
    });
    const rottenAt = await findRot(blocksOf(file, 0), onRecord);
    return { ...draft, isDamaged: isDamaged || rottenAt !== undefined };
  });
}

/** Applies one change. */
function change(manifest: Draft, bytes: Uint8Array): true {
  const { tables } = manifest;
  const reader = new Varints(bytes, 0);
  const text = (): Uint8Array => reader.take(reader.next());
  while (reader.at < bytes.length) {
    const field = reader.next();
    if (field === COMPARATOR) text();
    else if (field === LOG) manifest.firstLog = reader.next();
    else if (field === LAST_NUMBER) manifest.lastNumber = reader.next();
    else if (field === ADDED) {
      reader.next();
      const [number, size] = [reader.next(), reader.next()];
      tables.set(number, { from: userKey(text()), upto: userKey(text()), bytes: size });
    } else if (field === REMOVED) {
      reader.next();
      tables.delete(reader.next());
    } else if (field === COMPACTED) {
      reader.next();
      text();
    } else reader.next();
  }
  return true;
}
