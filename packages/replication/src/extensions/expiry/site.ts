import type { GroupView } from "../../core/directory/group.ts";
import type { Marks } from "./marks.ts";

/** What expiry needs, and what differs between a member and a server of a fleet. */
export interface Site {
  /** The stored marks by group key, in pages. Call it first. */
  open(): AsyncIterable<readonly (readonly [string, Marks | undefined])[]>;
  /** Keeps the clock right, and stores what was saved. Rejects if this node must stop expiring keys. */
  tick(): Promise<void>;
  close(): Promise<void>;
  /** Undefined removes the marks. Losing some only delays an expiry. */
  save(key: string, marks: Marks | undefined): void;
  /** The time in milliseconds is at least this. */
  now(): number;
  /** It is at most this; undefined while that is not known. */
  latest(): number | undefined;
  /** Brings a group into the directory, where that does not hold all groups. */
  find?(key: string): Promise<void>;
  /** How many other nodes should have their turn at a group first. */
  rank(group: GroupView): number;
  /** Fetches what others have written to a group. Resolves to the reason why its keys must stay for now, if there is one. */
  catchUp(group: GroupView): Promise<string | undefined>;
}
