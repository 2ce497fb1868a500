// Random schedules of failures, rechecks and one revocation, which are played to `Rights` on a virtual clock.
import type { Random } from "@coppice/crdt/testing";
import { type GroupId, encodeGroupId, encodeGroupPrefix } from "@coppice/storage";
import { Rights, type RightsEnvironment } from "./rights.ts";

export const TIMEOUT_MS = 5000;
const END_MS = 200_000;
/** Groups are numbered. Those from here on hang, and are selected later. */
const BAD_IDS = 1_000_000;

type Failure = "throws" | "hangs";
type Scope = "all" | "folder" | "group";

/** All groups are readable at first. The outage begins at time 0, and `failing` and `noise` apply after it. */
export interface Schedule {
  readonly groups: number;
  readonly failing: ReadonlyMap<number, Failure>;
  /** Whether the failing groups are sometimes answered. */
  readonly isFlaky: boolean;
  /** The longest time of a call that does not hang. */
  readonly callMs: number;
  readonly retryMs: number;
  readonly outageMs: number;
  readonly outage: Failure;
  readonly outageRecheckMs: number;
  /** Rechecks around a group, or selections, that repeat. */
  readonly noise: readonly { kind: Scope | "new" | "bad id"; group: number; everyMs: number }[];
  readonly revoked: number;
  readonly revokesAt: number;
  readonly scope: Scope;
}

export interface Outcome {
  /** From the revocation, or from the end of the outage if that is later. */
  delayMs: number;
  /** Answers after which the revoked group was readable again. */
  relapses: number;
  /** The most calls under way at a time. */
  openMax: number;
  /** `causes` counts the rechecks and retry intervals. */
  readonly outage: { calls: number; causes: number; openMax: number };
}

export function drawSchedule(random: Random): Schedule {
  const groups = random.pick([2, 6, 12, 30, 60, 200, 1000]);
  const [revoked = 0, ...others] = random.shuffle(Array.from({ length: groups }, (_, index) => index));
  const failures = random.pick<Failure[]>([["throws"], ["hangs"], ["throws", "hangs"]]);
  const failing = others.slice(0, random.pick([0, 1, 1, 2, 3, 5, 12]));
  const outageMs = random.pick([0, 0, 3000, 20_000]);
  return {
    groups,
    failing: new Map(failing.map((group) => [group, random.pick(failures)])),
    isFlaky: random.chance(0.15),
    callMs: random.pick([10, 100]),
    retryMs: random.pick([1000, 2000]),
    outageMs,
    outage: random.pick<Failure>(["throws", "hangs"]),
    outageRecheckMs: random.pick([300, END_MS]),
    noise: Array.from({ length: random.below(3) }, () => ({
      kind: random.pick(["all", "folder", "group", "new", "bad id"] as const),
      group: random.pick([random.below(groups), ...failing.slice(0, 1)]),
      everyMs: random.pick([groups > 60 ? 500 : 40, 300, 2000, 7000]),
    })),
    revoked,
    revokesAt: Math.max(0, outageMs + Math.floor(random.float() * random.pick([-2000, 500, 6000, 30_000]))),
    scope: random.pick<Scope>(["all", "folder", "group"]),
  };
}

class Clock {
  now = -1000;
  /** The next is last. */
  readonly #events: { at: number; action: () => void }[] = [];

  at(at: number, action: () => void): void {
    this.#events.splice(this.#events.findLastIndex((event) => event.at > at) + 1, 0, { at, action });
  }

  repeat(from: number, until: number, everyMs: number, action: () => void): void {
    this.at(from, () => {
      action();
      if (from + everyMs < until) this.repeat(from + everyMs, until, everyMs, action);
    });
  }

  step(): void {
    const event = this.#events.pop();
    this.now = event?.at ?? Number.POSITIVE_INFINITY;
    event?.action();
  }
}

const idOf = (group: number): GroupId => [group % 6, group];
const numberOf = (id: GroupId): number => Number((id as readonly number[])[1]);

function prefixOf(scope: Scope, group: number): string {
  return scope === "all" ? "" : encodeGroupPrefix(scope === "folder" ? [group % 6] : idOf(group));
}

/** Reads the permissions when it is called, and answers later. */
function application(schedule: Schedule, random: Random, clock: Clock, outcome: Outcome): RightsEnvironment["decide"] {
  let open = 0;
  return (_user, ids, done) => {
    const groups = ids.map(numberOf);
    const isDown = clock.now >= 0 && clock.now < schedule.outageMs;
    const isSpared = clock.now < 0 || (schedule.isFlaky && random.chance(0.3));
    // A bad id that was answered once would be a further failing group, which the schedule does not count.
    const failureOf = (group: number) =>
      group >= BAD_IDS ? "hangs" : isSpared ? [] : (schedule.failing.get(group) ?? []);
    const failures = isDown ? [schedule.outage] : groups.flatMap(failureOf);
    const isRevoked = clock.now >= schedule.revokesAt;
    const levels = groups.map((group) => (isRevoked && group === schedule.revoked ? "none" : "read"));
    outcome.openMax = Math.max(outcome.openMax, ++open);
    if (isDown) outcome.outage.calls++;
    if (isDown) outcome.outage.openMax = Math.max(outcome.outage.openMax, open);
    clock.at(clock.now + (failures.includes("hangs") ? TIMEOUT_MS : 1 + random.below(schedule.callMs)), () => {
      open--;
      done(failures.length > 0 ? undefined : levels);
    });
  };
}

export function play(schedule: Schedule, random: Random): Outcome {
  const { outageMs, revokesAt, retryMs } = schedule;
  const outcome = { delayMs: END_MS, relapses: 0, openMax: 0, outage: { calls: 0, causes: 0, openMax: 0 } };
  const [clock, user] = [new Clock(), { id: "ann" }];
  const selected = new Set(Array.from({ length: schedule.groups }, (_, group) => encodeGroupId(idOf(group))));
  const decide = application(schedule, random, clock, outcome);
  const rights = new Rights({ selected, identify: (_, done) => done(user), decide, answered: () => {} }, "", user);
  const cause = (action: () => unknown) => (): void => {
    if (clock.now < outageMs) outcome.outage.causes++;
    action();
  };
  const recheck = (scope: Scope, group: number) => cause(() => rights.recheck(prefixOf(scope, group)));
  const select = (first: number) => (): void => {
    const key = encodeGroupId(idOf(first + selected.size));
    selected.add(key);
    rights.select(key);
  };
  const retry = cause(() => rights.retry());
  clock.repeat(random.below(retryMs), END_MS, retryMs, retry);
  clock.repeat(0, outageMs, schedule.outageRecheckMs, recheck("all", 0));
  for (const { kind, group, everyMs } of schedule.noise) {
    const action = kind === "new" ? select(0) : kind === "bad id" ? select(BAD_IDS) : recheck(kind, group);
    clock.repeat(outageMs, END_MS, everyMs, action);
  }
  clock.at(revokesAt, recheck(schedule.scope, schedule.revoked));
  const key = encodeGroupId(idOf(schedule.revoked));
  const from = Math.max(revokesAt, outageMs);
  // The run goes on after the revocation, until every older call has answered.
  while (clock.now < Math.min(END_MS, from + outcome.delayMs + schedule.callMs)) {
    rights.ask();
    clock.step();
    if (rights.levelOf(key) === "none") outcome.delayMs = Math.min(outcome.delayMs, clock.now - from);
    else if (outcome.delayMs < END_MS) outcome.relapses++;
  }
  return outcome;
}
