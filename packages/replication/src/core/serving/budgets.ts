// What the core asks about accounts. The implementation is in `member/accounts/`, which pages do not load.
import type { Run } from "../events/run.ts";
import type { GroupEngine } from "../group/engine.ts";
import type { User } from "../permissions/rules.ts";
import type { Objection, WrittenEvent } from "./write-guard.ts";

export interface Budgets {
  /** Whether a write of so many bytes must be judged event by event. */
  isTight(user: User, bytes: number): boolean;
  /** Returns a function that judges consecutive events. */
  admission(user: User, engine: GroupEngine): (event: WrittenEvent) => Objection | undefined;
  /** Call before a run is applied. */
  chargeRun(user: User, engine: GroupEngine, run: Run): void;
  /** Whether there is memory to load a group for a user now. */
  mayLoad(user: User, key: string): boolean;
  deleted(user: User, key: string): void;
}
