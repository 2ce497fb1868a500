// Builds a user's large first write to a Yjs document in steps, between which the server serves others.
import { Reader } from "@coppice/crdt";
import type { Core } from "../../../core/core.ts";
import { eventsOf } from "../../../core/events/run-parts.ts";
import { Run } from "../../../core/events/run.ts";
import type { User } from "../../../clients/access/permissions/rules.ts";
import type { Steps } from "../../../core/steps.ts";
import type { Events, GroupRef } from "../../../core/wire/messages.ts";
import type { Driver } from "../../../node/driver.ts";

/** See `SteppedDecoder.build`. */
type Build = (update: Uint8Array, stepBytes: number, write: () => void) => Steps;

interface Limiter {
  mayBuild(user: User, key: string, update: Uint8Array): boolean;
  work(user: User): void;
}

/**
 * The group stays untouched meanwhile. The write is then judged and applied as any other, and only takes less time.
 * Each method returns false if that would gain nothing, and otherwise calls `write` in a later turn.
 */
export class Imports {
  readonly #driver: Driver;
  readonly #limiter: () => Limiter | undefined;
  /** One at a time for each, because loads wait in the same queue. */
  readonly #users = new Set<string>();

  constructor(driver: Driver, limiter: () => Limiter | undefined) {
    this.#driver = driver;
    this.#limiter = limiter;
  }

  buildEvents(user: User, { group, run }: Events, write: () => void): boolean {
    if (run.length <= this.#driver.options.limits.stepBytesMax || builderOf(this.#driver.core, group) === undefined)
      return false;
    const update = firstUpdate(run);
    return update !== undefined && this.build(user, group, update, write);
  }

  build(user: User | undefined, ref: Omit<GroupRef, "epoch">, update: Uint8Array, write: () => void): boolean {
    const { core, options } = this.#driver;
    const { stepBytesMax, userGroupBytesMax } = options.limits;
    if (update.length <= stepBytesMax || update.length > userGroupBytesMax) return false;
    const build = builderOf(core, ref);
    if (build === undefined) return false;
    if (user !== undefined) {
      if (this.#users.has(user.id) || this.#limiter()?.mayBuild(user, ref.key, update) === false) return false;
      this.#users.add(user.id);
    }
    const steps = build(update, stepBytesMax, () => {
      if (user !== undefined) this.#users.delete(user.id);
      write();
    });
    core.steps.add(user === undefined ? steps : this.#charged(user, steps));
    return true;
  }

  *#charged(user: User, steps: Steps): Steps {
    for (;;) {
      this.#limiter()?.work(user);
      if (steps.next().done === true) return;
      yield;
    }
  }
}

/** Undefined unless the group is an empty document of a type that can build. */
function builderOf(core: Core, { key, type }: Omit<GroupRef, "epoch">): Build | undefined {
  const group = core.groups.view(key);
  if (group !== undefined && group.phase !== "deleted" && (!group.isEmpty || group.hasJournalTail)) return undefined;
  return (core.type(type)?.decode as { build?: Build } | undefined)?.build;
}

function firstUpdate(run: Uint8Array): Uint8Array | undefined {
  try {
    const [first] = eventsOf(Run.decode(run));
    return first && new Reader(first.delta).bytes();
  } catch {
    // The write is refused with the proper reason.
    return undefined;
  }
}
