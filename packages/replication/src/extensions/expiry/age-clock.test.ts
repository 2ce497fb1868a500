import { expect, test } from "vitest";
import { AgeClock, WITNESS_MS } from "./age-clock.ts";

const DAY = 86_400_000;

function world(hasPeer = true) {
  const is = { steady: 0, wall: 50 * DAY, peer: 70 * DAY, isLinked: true };
  const environment = {
    steadyNow: () => is.steady,
    wallNow: () => is.wall,
    members: () => new Map(hasPeer ? [["b", is.isLinked ? is.peer : undefined]] : []),
  };
  let clock = new AgeClock(environment);
  clock.advance();
  const pass = (ms: number) => {
    for (const name of ["steady", "wall", "peer"] as const) is[name] += ms;
    clock.advance();
    return clock.hasGap ? "gap" : clock.now();
  };
  const restart = (downMs: number) => {
    clock = new AgeClock(environment, structuredClone(clock.stored()));
    is.wall += downMs;
    is.peer += downMs;
  };
  return { is, pass, restart };
}

test.for([true, false])("a leap of the own clock does not count; linked: %s", (isLinked) => {
  const { is, pass } = world();
  is.isLinked = isLinked;
  // It may even agree with the peer afterwards.
  is.wall = is.peer;
  expect([pass(1), pass(WITNESS_MS)]).toEqual(["gap", WITNESS_MS + 1]);
});

test("leaps of two clocks at different times do not confirm each other", () => {
  const { is, pass } = world();
  is.peer += DAY;
  expect(pass(1)).toBe(1);
  is.wall += DAY;
  expect([pass(1), pass(WITNESS_MS)]).toEqual(["gap", WITNESS_MS + 2]);
});

test("the time of an outage counts once a member confirms it, and no more than both say", () => {
  const { is, pass, restart } = world();
  restart(DAY);
  is.wall += 5000;
  is.isLinked = false;
  expect(pass(1)).toBe("gap");
  is.isLinked = true;
  expect(pass(1)).toBe(DAY + 2);
});

test("a sole node trusts its clock, except for the correction after a reset", () => {
  const { is, pass, restart } = world(false);
  restart(DAY);
  expect(pass(1)).toBe(DAY + 1);
  is.wall -= 40 * DAY;
  pass(1);
  is.wall += 40 * DAY;
  expect(pass(1)).toBe(DAY + 3);
});
