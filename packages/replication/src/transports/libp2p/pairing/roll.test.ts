import { expect, test } from "vitest";
import type { RollEntry } from "../admission-types.ts";
import { DaemonRoll } from "./daemon-roll.ts";
import { parseEntries, toParts } from "./entry.ts";
import type { AdmissionRoll, StoredEntry, Trust } from "./roll.ts";

const HOST = `12D3KooW${"H".repeat(44)}`;
const ANN = `12D3KooW${"A".repeat(44)}`;
const BOB = `12D3KooW${"B".repeat(44)}`;

function roll(trust: Partial<Trust> = {}, entries: readonly StoredEntry[] = []): DaemonRoll {
  return new DaemonRoll(entries, { takesIntroductions: true, isNewcomer: false, ...trust }, async () => {});
}

function entry(peer: string, at: number, isRemoved = false): RollEntry {
  return { peer, at, isRemoved, label: "" };
}

function hear(known: AdmissionRoll, ...entries: readonly RollEntry[]): void {
  known.introduce(HOST, { roll: entries, members: [] });
}

test("whoever members introduce is admitted, and told of to further members", () => {
  const told: StoredEntry[] = [];
  const known = roll({ onTold: (each) => told.push(each) });
  let changes = 0;
  known.onChange(() => changes++);
  hear(known, entry(ANN, 5));
  hear(known, entry(ANN, 5));
  expect([known.admits(ANN), known.admits(BOB), changes]).toEqual([true, false, 1]);
  expect(known.entries()).toMatchObject([{ ...entry(ANN, 5), by: HOST }]);
  expect(told).toHaveLength(1);
});

test("in whatever order they are heard, the later decision counts, and of two at once the removal", () => {
  const decisions = [entry(ANN, 5), entry(ANN, 7, true), entry(ANN, 6), entry(ANN, 7)];
  for (let turn = 0; turn < decisions.length; turn++) {
    const known = roll();
    for (const each of [...decisions.slice(turn), ...decisions.slice(0, turn)]) hear(known, each);
    hear(known, ...decisions.toReversed());
    expect([known.admits(ANN), known.isRemoved(ANN)]).toEqual([false, true]);
  }
});

test("a decision made here is later than all that is known, whatever the clocks say", () => {
  const known = roll();
  const ahead = Date.now() + 3_600_000;
  hear(known, entry(ANN, ahead));
  known.decide(ANN, true, "");
  expect(known.entries()[0]?.at).toBe(ahead + 1);
  hear(known, entry(ANN, ahead));
  expect(known.admits(ANN)).toBe(false);
  // A new invite brings it back, everywhere.
  known.decide(ANN, false, "again");
  const other = roll({}, [entry(ANN, ahead + 1, true)]);
  hear(other, ...known.entries());
  expect(other.admits(ANN)).toBe(true);
});

test("what could not be stored is taken back", () => {
  const known = roll({}, [entry(ANN, 5)]);
  known.decide(ANN, true, "")();
  known.decide(BOB, false, "")();
  expect(known.entries()).toEqual([entry(ANN, 5)]);
});

test("a node with a list of its own takes nobody, and remembers who was introduced", () => {
  const known = roll({ takesIntroductions: false, isNewcomer: true });
  known.introduce(HOST, { roll: [entry(ANN, 5)], members: [BOB] });
  expect([known.admits(ANN), known.admits(BOB), known.entries()]).toEqual([false, false, []]);
  expect([known.introducerOf(ANN), known.introducerOf(BOB)]).toEqual([HOST, undefined]);
});

test("a node that came by an invite admits whom its members name, unless they were removed", () => {
  for (const isNewcomer of [false, true]) {
    const known = roll({ isNewcomer });
    known.introduce(HOST, { roll: [], members: [ANN, BOB] });
    hear(known, entry(BOB, 5, true));
    expect([known.admits(ANN), known.admits(BOB)]).toEqual([isNewcomer, false]);
    expect(known.entries()).toHaveLength(1);
  }
});

test("only the whole list of the first namer withdraws a name, and no other brings it back", () => {
  const known = roll({ isNewcomer: true });
  const afterList = (by: string, members: readonly string[], isWhole: boolean): boolean => {
    known.introduce(by, { roll: [], members, ...(isWhole && { isWhole }) });
    return known.admits(ANN);
  };
  expect([afterList(HOST, [ANN], true), afterList(BOB, [], true), afterList(HOST, [], false)]).not.toContain(false);
  expect([afterList(HOST, [], true), afterList(BOB, [ANN], true)]).toEqual([false, false]);
  expect(afterList(HOST, [ANN], true)).toBe(true);
});

test("the echo of a node's own list does not admit a peer that it has taken out", () => {
  const known = roll({ isNewcomer: true });
  for (const own of [[ANN], []]) {
    known.ownPeers = () => own;
    known.introduce(HOST, { roll: [], members: [ANN], isWhole: true });
  }
  expect(known.admits(ANN)).toBe(false);
});

test("a visitor admits nobody, but its bans count", () => {
  const known = roll({ isNewcomer: true }, [entry(BOB, 1)]);
  known.isVisitor = (peer) => peer === HOST;
  known.introduce(HOST, { roll: [entry(ANN, 1), { ...entry(BOB, 5, true), isBanned: true }], members: [ANN] });
  expect([known.members(), known.isBanned(BOB)]).toEqual([[], true]);
});

test("what a member may bring is bounded", () => {
  const known = roll({ isNewcomer: true });
  hear(known, entry("no peer id", 5), entry(BOB, 5));
  expect(known.entries().map(({ peer }) => peer)).toEqual([BOB]);
  const letters = "ABCDEFGHJKLMNPQRSTUVWXYZ".split("");
  const many = letters.flatMap((a) =>
    letters.flatMap((b) => letters.map((c) => `12D3KooW${a}${b}${c}${"z".repeat(41)}`)),
  );
  hear(known, ...many.map((peer) => ({ ...entry(peer, 5), label: "x".repeat(500) })));
  known.introduce(HOST, { roll: [], members: many });
  expect(known.entries()).toHaveLength(1000);
  expect(many.filter((peer) => known.admits(peer)).length).toBeLessThanOrEqual(2000);
  expect(Math.max(...known.entries().map(({ label }) => label.length))).toBe(100);
  // Of those known, it hears all the same.
  hear(known, entry(BOB, 6, true));
  expect(known.admits(BOB)).toBe(false);
  // No limit holds for removals, nor does a name that was once told keep out a later one.
  hear(known, ...many.map((peer) => entry(peer, 6, true)));
  expect(many.filter((peer) => !known.isRemoved(peer))).toHaveLength(0);
  known.introduce(HOST, { roll: [], members: [ANN] });
  expect(known.admits(ANN)).toBe(true);
});

test("a removal travels without a list of kept members that is too long", () => {
  const removal = entry(ANN, 1, true);
  expect(toParts([{ ...removal, keeps: Array<string>(3000).fill(BOB) }]).map(parseEntries)).toEqual([[removal]]);
});

test("a decision of any date counts, and the greatest can still be removed", () => {
  const known = roll();
  hear(known, entry(ANN, Number.MAX_SAFE_INTEGER));
  const other = roll({}, known.entries());
  known.decide(ANN, true, "");
  hear(other, ...known.entries());
  expect(other.entries()).toMatchObject([entry(ANN, Number.MAX_SAFE_INTEGER, true)]);
});

test("a removal takes along whom the device brought in by any means, also if `keeps` arrives later", () => {
  const [named, listed, forged, kept, second] = ["C", "D", "E", "F", "G"].map((letter) => letter.repeat(52)) as [
    string,
    string,
    string,
    string,
    string,
  ];
  const known = roll({ isNewcomer: true }, [entry(ANN, 1), entry(HOST, 1)]);
  known.introduce(ANN, { roll: [entry(kept, 1)], members: [named] });
  known.enlist(listed, ANN);
  known.takeDecisions(ANN, [{ ...entry(forged, 1), inviter: HOST }]);
  known.takeDecisions(forged, [entry(second, 1)]);
  known.takeDecisions(kept, [entry(BOB, 1)]);
  const removal = { ...entry(ANN, 9, true), isBanned: true } as const;
  known.takeDecisions(HOST, [removal]);
  expect(known.members()).toHaveLength(7);
  known.takeDecisions(HOST, [{ ...removal, keeps: [HOST, kept] }]);
  expect(known.members()).toEqual([HOST, kept, BOB]);
});

test("a peer cannot make itself a member", () => {
  const known = roll({}, [entry(BOB, 5, true)]);
  for (const peer of [ANN, BOB]) known.takeEntries(peer, [entry(peer, 9)]);
  expect(known.members()).toEqual([]);
});

test("entries travel in bounded parts without local fields, and malformed ones are rejected", () => {
  const long = { ...entry(ANN, 1, true), keeps: Array<string>(2000).fill(BOB) };
  const local = { ...long, by: HOST };
  expect(toParts([local, local, local]).map(parseEntries)).toEqual([[long], [long], [long]]);
  const wrong = [
    { at: -1 },
    { at: 1e99 },
    { peer: [ANN] },
    { label: [] },
    { keeps: "" },
    { key: 1 },
    { vouchers: [{}] },
  ];
  for (const fields of wrong) expect(() => parseEntries([{ ...long, ...fields }])).toThrow(TypeError);
});

test("a daemon counts as removed by the latest decision that it has heard of", () => {
  const known = roll();
  const admit = (at: number) => known.introduce(BOB, { roll: [], members: [], own: entry(HOST, at) });
  expect(known.takeRemoval(ANN, 50)).toBe(true);
  // This member has not heard of the ban.
  known.linked(BOB);
  admit(1);
  expect(known.removedBy).toBe(ANN);
  admit(51);
  expect([known.takeRemoval(ANN, 50), known.removedBy]).toEqual([false, undefined]);
  expect(known.takeRemoval(ANN, 60)).toBe(true);
  known.decide(ANN, true, "", true);
  expect(known.removedBy).toBeUndefined();
  known.rejoined();
  expect([known.removedBy, known.isBanned(ANN)]).toEqual([undefined, false]);
});
