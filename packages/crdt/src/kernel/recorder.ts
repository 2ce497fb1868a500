// What the kernel offers to undo: word of each own operation, and a value that stands for none.
import type { Cursor } from "./cursor.ts";
import type { RegisterDot, Store, Stored } from "./store.ts";

/** Hears of the operations of a mutator, each when it can no longer be refused. */
export interface Recorder {
  wrote(register: Cursor, before: readonly RegisterDot[]): void;
  counted(counter: Cursor, amount: number, wasAlive: boolean): void;
  appended(log: Cursor, value: Stored): void;
  /** @param first the first of the children that were under `key` */
  removed(map: Cursor, key: string, first: Store): void;
  /** A removal of one key or of all has found nothing, and is written because an earlier one may be refused. */
  repeated(map: Cursor, key: string | undefined): void;
}

/**
 * Only a key of a map can be removed. Where an undo has to remove something else, it writes this text, which readers
 * leave out: into a register as it is, into a log followed by the name of the entry that it hides.
 */
export const UNDONE = "\0coppice:undone";
