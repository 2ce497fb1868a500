// What a server asks about accounts. The implementation is in `accounts/`, which pages do not load.
import type { Run } from "../../core/events/run.ts";
import type { GroupEngine } from "../../core/group/engine.ts";
import type { User } from "../access/permissions/rules.ts";
import type { Events } from "../../core/wire/messages.ts";
import type { Client, WaitingMessage } from "./client.ts";
import type { Objection, WrittenEvent } from "./write-guard.ts";

export interface Lack extends Objection {
  readonly cause: "invalid" | "unavailable";
}

export interface Budgets {
  /** Whether a write of so many bytes must be judged event by event. */
  isTight(user: User, key: string, bytes: number): boolean;
  /** Returns a function that judges consecutive events. */
  admission(user: User, engine: GroupEngine): (event: WrittenEvent) => Objection | undefined;
  /** Whether the runs of a transaction are small enough to be applied together. */
  judgeTogether(runs: readonly (readonly [GroupEngine, Run])[]): Lack | undefined;
  /** Call before a run is applied. */
  chargeRun(user: User, engine: GroupEngine, run: Run): void;
  /** Whether there is memory for the response about a group, which may be large. */
  mayRespond(user: User, client: Client, key: string): boolean;
  /** Counts a state of presence, which is known by `name`. False if there is no memory for it. */
  mayBePresent(user: User, name: string, bytes: number): boolean;
  /** Counts a new group. False if there is no memory for its record. */
  mayCreate(user: User): boolean;
  /**
   * Call before a write of up to so many bytes is judged. If the budget may refuse it, returns a promise that resolves once
   * the usage has been read again.
   *
   * @param keysOf returns the groups of the write. It is called only near a limit
   */
  review(user: User, bytes: number, keysOf: () => readonly string[]): Promise<void> | undefined;
  /** Notes that a user waits for the server, so that busy accounts give way. */
  request(user: User): void;
  /** Whether the account has had its share of the server's time. */
  mustWait(user: User): boolean;
  /** Call before a link's messages are handled, and the result after them. That throws if the link must end. */
  serving(user: User, client: Client): (held: readonly WaitingMessage[]) => void;
  /** Whether a large write is built in steps first. If so, it is to be handled in `write`. */
  buildsAhead(user: User, message: Events, write: () => void): boolean;
  deleted(user: User, key: string): void;
}
