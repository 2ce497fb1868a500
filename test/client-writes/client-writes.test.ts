// @module-tag deep
import { describe, expect, it } from "vitest";
import { type Case, casesUpTo } from "./cases.ts";
import { FAULTS, type Fault } from "./faults.ts";
import { type Observation, judge } from "./judge.ts";
import { FIRST_ROW, START } from "./model.ts";
import { formatFailure, runCase } from "./run.ts";

async function failuresOf(cases: readonly Case[], fault: Fault): Promise<string[]> {
  const lines: string[] = [];
  for (const testCase of cases) {
    const failure = await runCase(testCase, fault);
    if (failure !== undefined) lines.push(formatFailure(testCase, fault, failure));
  }
  return lines;
}

describe("a client's writes", () => {
  it("count as in the model, for up to two writes", { tags: "deep" }, async () => {
    expect(await failuresOf(casesUpTo(2), "none")).toEqual([]);
  });

  const sample = casesUpTo(2).filter(({ name }) => /^(add,add|add,undo|move)\//.test(name));
  it.each(FAULTS.filter((fault) => fault !== "none"))("count as in the model after the fault %s", async (fault) => {
    expect(await failuresOf(sample, fault)).toEqual([]);
  });
});

describe("the harness", () => {
  it("has every case", () => {
    expect([casesUpTo(2).length, casesUpTo(3).length]).toEqual([148, 1732]);
  });

  const right = { p: { ...FIRST_ROW, n: 105, log: ["e", "e1"] }, q: undefined };
  const twice = { p: { ...FIRST_ROW, n: 205, log: ["e", "e1", "e1"] }, q: undefined };
  const observation: Observation = {
    server: right,
    clients: [right],
    promises: ["WRITE_REFUSED", "resolved"],
    refusals: new Set([0]),
    rebasesFirst: false,
    listed: new Set([0]),
    unrest: undefined,
    cost: { downloads: 1, storedStates: 1 },
  };
  it.each<[string, Partial<Observation>, string | undefined]>([
    ["the right outcome", {}, undefined],
    ["a client that differs", { clients: [START] }, "diverged"],
    ["a write that counts twice", { server: twice, clients: [twice] }, "value"],
    ["a valid write that is set aside", { server: START, clients: [START], promises: ["gone", "gone"] }, "value"],
    ["a rejection of a write that counts", { promises: ["WRITE_REFUSED", "FORBIDDEN"] }, "promise"],
    ["a refused write that is not listed", { listed: new Set() }, "listed"],
    ["a second download", { cost: { downloads: 2, storedStates: 1 } }, "cost"],
  ])("judges %s", (_, change, kind) => {
    const testCase: Case = { name: "add,add/0", writes: ["add", "add"], refused: [0] };
    expect(judge(testCase, { ...observation, ...change })?.kind).toBe(kind);
  });
});
