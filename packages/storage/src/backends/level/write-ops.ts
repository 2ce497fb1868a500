// Turns the operations of one write into one atomic call of LevelDB.
import type { Level } from "level";
import type { Op } from "../../backend.ts";
import { nextTurn } from "../../waiting.ts";
import { MARKER_KEY, MARKER_VALUE, logKey } from "../flat-keys.ts";

/** Operations put into a batch in one turn of the event loop: about a millisecond's worth. */
const SLICE_OPS = 1000;

/** Without operations it writes a marker, because an empty batch syncs nothing. */
export function writeOps(database: Level<string, Uint8Array>, ops: readonly Op[], sync: boolean): Promise<void> {
  // `sync` is an option of classic-level only, and the shared type leaves it out. Level copies options that lack the encodings.
  const options: object = { sync, keyEncoding: "utf8", valueEncoding: "view" };
  const [first] = ops;
  // A batch is a native object, and takes two more native calls.
  if (ops.length === 1 && first?.op === "append")
    return database.put(logKey(first.log, first.seq), first.value, options);
  return writeBatch(database, ops, options);
}

/** A chained batch is three times faster than an array of operations, and blocks the event loop far less. */
async function writeBatch(database: Level<string, Uint8Array>, ops: readonly Op[], options: object): Promise<void> {
  const batch = database.batch();
  if (ops.length === 0) batch.put(MARKER_KEY, MARKER_VALUE);
  let count = 0;
  for (const op of ops) {
    if (op.op === "put") batch.put(op.key, op.value);
    else if (op.op === "del") batch.del(op.key);
    else if (op.op === "append") batch.put(logKey(op.log, op.seq), op.value);
    else for (let seq = op.from; seq < op.upto; seq++) batch.del(logKey(op.log, seq));
    if (++count % SLICE_OPS === 0) await nextTurn();
  }
  await batch.write(options);
}
