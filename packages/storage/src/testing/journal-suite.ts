// The tests that every journal of a fleet passes.
import { equals } from "uint8arrays/equals";
import type { SharedJournal, SharedPart, SharedSnapshot } from "../fleet/shared-journal.ts";
import { check, equal, fails, type SuiteRunner } from "./checks.ts";

/** One fresh, empty fleet. */
export interface JournalSubject {
  /** Another closed handle of it. */
  journal(): SharedJournal;
  /** Begins another era. */
  crash(): Promise<void> | void;
  cleanup?(): Promise<void>;
}

type Test = (
  name: string,
  body: (a: SharedJournal, b: SharedJournal, subject: JournalSubject) => Promise<void>,
) => void;

/**
 * Registers the tests of a `SharedJournal` with a runner.
 *
 * @internal Only this project implements journals.
 */
export function journalSuite(runner: SuiteRunner, name: string, create: () => Promise<JournalSubject>): void {
  const test: Test = (title, body) =>
    runner.it(title, async () => {
      const subject = await create();
      const [a, b] = [subject.journal(), subject.journal()];
      try {
        const [first, second] = await Promise.all([a.open(), b.open()]);
        check(/^[0-9a-f]{32}$/.test(first.id) && first.id === second.id, "handles that open at once get one id");
        await body(a, b, subject);
      } finally {
        await Promise.all([a.close(), b.close()]);
        await subject.cleanup?.();
      }
    });
  runner.describe(`journal suite: ${name}`, () => {
    for (const tests of [appends, feed, snapshots, listing, kept, claims, eras]) tests(test);
  });
}

const bytes = (...values: number[]): Uint8Array => Uint8Array.from(values);
const part = (key: string, value: number, epoch = 1, type = "counter"): SharedPart => ({
  key,
  type,
  epoch,
  entry: bytes(value),
});
const snapshotOf = (value: number): SharedSnapshot => ({ meta: bytes(value), body: bytes(value, value) });
const range = (count: number): number[] => Array.from({ length: count }, (_, index) => index);
const HOUR_MS = 3_600_000;

async function write(journal: SharedJournal, ...parts: SharedPart[]): Promise<[string, number][]> {
  return [...(await journal.append({ parts }))].toSorted(([a], [b]) => (a < b ? -1 : 1));
}

/** Epoch, head, base, cut, the first byte of the snapshot, and that of each entry. */
async function contents(journal: SharedJournal, key: string, after = -1, older = false): Promise<unknown> {
  const [group] = await journal.read([{ key, after, older }]);
  if (group === undefined) return undefined;
  const { epoch, head, base, cut, snapshot, entries } = group;
  return [epoch, head, base, cut, snapshot?.body[0], entries.map((entry) => entry[0])];
}

function appends(test: Test): void {
  test("appends of two handles share the positions of a group", async (a, b) => {
    equal(
      await write(a, part("x", 1), part("y", 2)),
      [
        ["x", 1],
        ["y", 1],
      ],
      "heads",
    );
    equal(await write(b, part("x", 3)), [["x", 2]], "heads");
    equal(await contents(a, "x"), [1, 2, 0, 0, undefined, [1, 3]], "everything");
    equal(await contents(a, "x", 1), [1, 2, 0, 0, undefined, [3]], "the rest");
    equal(await contents(a, "x", 2), [1, 2, 0, 0, undefined, []], "nothing new");
    equal(await contents(a, "z"), undefined, "an unknown group");
    equal([await write(a), await a.read([])], [[], []], "empty calls");
  });
  test("a higher epoch removes the content, and other parts are refused one by one", async (a, b) => {
    await write(a, part("x", 1), part("y", 1));
    await a.compact({ key: "x", epoch: 1, position: 1, snapshot: snapshotOf(9) });
    equal(await write(b, { key: "x", type: "counter", epoch: 2 }), [["x", 2]], "the deletion");
    equal(await contents(a, "x"), [2, 2, 1, 1, undefined, []], "the tombstone");
    equal(await write(b, { key: "x", type: "counter", epoch: 2 }), [], "the same deletion");
    equal(
      await write(a, part("x", 2), part("y", 2, 1, "map"), part("z", 2)),
      [["z", 1]],
      "a lower epoch, another type",
    );
    equal(await write(a, part("x", 3, 3, "map")), [["x", 3]], "the next epoch");
    equal(await contents(b, "x", 0), [3, 3, 2, 2, undefined, [3]], "its content");
    equal((await b.read([{ key: "x", after: 3 }]))[0]?.type, "map", "its type");
  });
  test("concurrent appends in opposite orders leave no hole, and the feed misses none", async (a, b, subject) => {
    const reader = subject.journal();
    await reader.open();
    let { cursor } = await reader.poll(undefined);
    const keys: string[] = [];
    const poll = async (): Promise<void> => {
      const changes = await reader.poll(cursor);
      cursor = changes.cursor;
      keys.push(...changes.keys);
    };
    const writing = Promise.all(
      range(40).map((n) => (n % 2 === 0 ? write(a, part("x", n), part("y", n)) : write(b, part("y", n), part("x", n)))),
    );
    for (const _ of range(40)) await poll();
    const heads = (await writing).map(([first]) => first?.[1] ?? 0);
    await poll();
    await reader.close();
    equal(keys.length, 80, "keys in the feed");
    equal(await contents(a, "x"), [1, 40, 0, 0, undefined, range(40).map((n) => heads.indexOf(n + 1))], "entries");
  });
}

function feed(test: Test): void {
  test("a poll returns the accepted keys and the notes of other handles, once", async (a, b) => {
    await write(a, part("old", 1));
    const first = await b.poll(undefined);
    equal(first.hasGap, true, "without a cursor");
    await write(b, part("own", 1));
    await b.append({ notes: [{ key: "", body: bytes(0) }] });
    const notes = [
      { key: "x", body: bytes(1) },
      { key: "", body: bytes() },
      { key: "x", body: bytes(0, 255) },
    ];
    await a.append({ parts: [part("x", 1), part("old", 1, 1, "map")], notes: notes.slice(0, 2) });
    await a.append({ notes: notes.slice(2) });
    const second = await b.poll(first.cursor);
    const received = second.notes.map(({ key, body }) => [key, [...body]]);
    equal([second.keys, second.hasGap], [["x"], false], "keys");
    equal(
      received,
      [
        ["x", [1]],
        ["", []],
        ["x", [0, 255]],
      ],
      "notes",
    );
    const third = await b.poll(second.cursor);
    equal([third.keys, third.notes, third.kinds, third.hasGap], [[], [], [], false], "the next poll");
    equal((await b.poll(first.cursor)).keys, ["x"], "a poll that is repeated");
  });
}

function snapshots(test: Test): void {
  test("compaction keeps two snapshots and the entries since the older one", async (a, b) => {
    for (const n of range(5)) await write(a, part("x", n + 1));
    const compact = (position: number, epoch = 1): Promise<boolean> =>
      b.compact({ key: "x", epoch, position, snapshot: snapshotOf(10 * position) });
    equal(
      [await compact(2), await compact(2), await compact(1), await compact(6), await compact(3, 3)],
      [true, false, false, false, false],
      "accepted",
    );
    equal(await contents(a, "x"), [1, 5, 2, 0, 20, [3, 4, 5]], "everything");
    equal(await contents(a, "x", -1, true), [1, 5, 2, 0, undefined, [1, 2, 3, 4, 5]], "without an older snapshot");
    await compact(4);
    equal(await contents(a, "x", 1), [1, 5, 4, 2, 40, [5]], "from below the cut");
    equal(await contents(a, "x", 2), [1, 5, 4, 2, undefined, [3, 4, 5]], "from the cut");
    equal(await contents(a, "x", -1, true), [1, 5, 4, 2, 20, [3, 4, 5]], "the older snapshot");
  });
  test("of concurrent compactions the higher position remains", async (a, b) => {
    for (const n of range(3)) await write(a, part("x", n + 1));
    await Promise.all(
      [a, b].map((one, n) => one.compact({ key: "x", epoch: 1, position: 3 - n, snapshot: snapshotOf(3 - n) })),
    );
    const [group] = await a.read([{ key: "x", after: -1 }]);
    equal(
      [group?.base, group?.snapshot?.body[0], group?.snapshot?.meta[0], group?.entries],
      [3, 3, 3, []],
      "the group",
    );
  });
  test("a snapshot of 20 MB comes back unchanged", async (a, b) => {
    const body = new Uint8Array(20_000_000);
    for (let at = 0; at < body.length; at += 997) body[at] = at % 251;
    await write(a, part("x", 1));
    await a.compact({ key: "x", epoch: 1, position: 1, snapshot: { meta: bytes(1), body } });
    const [group] = await b.read([{ key: "x", after: -1 }]);
    check(equals(group?.snapshot?.body ?? bytes(), body), "the body differs");
  });
  test("a part with a snapshot begins an epoch, and is refused within one", async (a, b) => {
    const imported = { ...part("x", 1, 3), snapshot: snapshotOf(7) };
    equal([await write(a, imported), await write(a, imported)], [[["x", 2]], []], "heads");
    equal(await contents(b, "x", 0), [3, 2, 1, 1, 7, [1]], "the group");
    await write(a, { key: "y", type: "counter", epoch: 1, snapshot: snapshotOf(8) });
    equal(await contents(b, "y"), [1, 2, 1, 1, 8, []], "without an entry");
  });
}

function listing(test: Test): void {
  test("lists rows by the bytes of their keys, in pages", async (a, b) => {
    await write(a, ...["ta_!", "tB!", "ta%!", "ta!", "ta\\~!", "u!"].map((key) => part(key, 1)), {
      key: "tc!",
      type: "map",
      epoch: 2,
    });
    await a.compact({ key: "ta!", epoch: 1, position: 1, snapshot: snapshotOf(5) });
    const keys = async (options: Parameters<SharedJournal["list"]>[0]): Promise<string[]> =>
      (await b.list(options)).map(({ key }) => key);
    equal(await keys({ prefix: "t", limit: 9 }), ["tB!", "ta!", "ta%!", "ta\\~!", "ta_!"], "a prefix");
    equal(await keys({ prefix: "ta%", limit: 9 }), ["ta%!"], "a prefix is no pattern");
    equal(await keys({ after: "ta\\~!", limit: 2, deleted: true }), ["ta_!", "tc!"], "a page with a tombstone");
    equal(
      (await b.list({ limit: 2 })).map(({ meta }) => meta?.[0]),
      [undefined, 5],
      "meta",
    );
    await write(a, part("ta!", 2));
    const [row] = await b.list({ prefix: "ta!", limit: 1 });
    equal(
      [row?.type, row?.epoch, row?.head, row?.base, row?.meta],
      ["counter", 1, 2, 1, undefined],
      "a row with newer entries",
    );
  });
}

function kept(test: Test): void {
  test("keeps, lists and removes records, and announces their kind to all", async (a, b) => {
    const { cursor } = await a.poll(undefined);
    const keep = (kind: string, name: string, value: number, options = {}): Promise<boolean> =>
      a.keep({ kind, name, body: bytes(value) }, options);
    await keep("token", "b", 1);
    await keep("token", "b", 2, { announce: true, lifetimeMs: HOUR_MS });
    equal(
      [await keep("token", "b", 3, { ifAbsent: true }), await keep("token", "B", 4, { ifAbsent: true })],
      [false, true],
      "ifAbsent",
    );
    await keep("share", "b", 5);
    await keep("token", "expired", 6, { lifetimeMs: 0 });
    await a.claim({ kind: "token", name: "claimed", owner: "a", lifetimeMs: HOUR_MS });
    const listed = await b.listKept("token", { limit: 9 });
    equal(
      listed.map(({ name, body }) => [name, body[0]]),
      [
        ["B", 4],
        ["b", 2],
      ],
      "listed",
    );
    equal(
      (await b.listKept("token", { after: "B", prefix: "b", limit: 1 })).map(({ name }) => name),
      ["b"],
      "a page",
    );
    equal([(await b.readKept("share", "b"))?.[0], await b.readKept("token", "expired")], [5, undefined], "read");
    equal(
      [await b.removeKept("token", "expired"), await keep("token", "expired", 7, { ifAbsent: true })],
      [false, true],
      "expired",
    );
    const removed = await Promise.all([a, b].map((one) => one.removeKept("share", "b", { announce: true })));
    equal(removed.filter(Boolean).length, 1, "removals that count");
    equal([...new Set((await a.poll(cursor)).kinds)].toSorted(), ["share", "token"], "announced");
  });
}

function claims(test: Test): void {
  const claim = (owner: string, lifetimeMs = HOUR_MS) => ({ kind: "receipt", name: "key", owner, lifetimeMs });
  test("one owner gets a claim, until it releases it", async (a, b) => {
    const answers = await Promise.all([a.claim(claim("a")), b.claim(claim("b"))]);
    equal(answers.filter((answer) => answer === "claimed").length, 1, "winners");
    const [winner, loser] = answers[0] === "claimed" ? ["a", "b"] : ["b", "a"];
    await a.release(claim(loser));
    equal([await a.claim(claim(winner)), await a.claim(claim(loser))], ["claimed", "busy"], "again");
    await a.release(claim(winner));
    equal(await b.claim(claim(loser)), "claimed", "after the release");
  });
  test("an append turns a claim into a record, and may be repeated", async (a, b) => {
    await a.claim(claim("a", 0));
    for (const _ of range(2)) await a.append({ parts: [part("x", 1)], claims: [{ ...claim("a"), body: bytes(7) }] });
    await a.release(claim("a"));
    const answer = await b.claim(claim("b"));
    equal(
      [typeof answer === "string" ? answer : [...answer], (await b.readKept("receipt", "key"))?.[0]],
      [[7], 7],
      "the record",
    );
  });
  test("a claim becomes a record only if its part is accepted", async (a, b) => {
    const claims = [{ ...claim("a"), body: bytes(7), part: "x" }];
    await a.claim(claim("a"));
    await b.append({ parts: [part("x", 1)] });
    for (const _ of range(2)) await a.append({ parts: [{ ...part("x", 2), type: "another" }], claims });
    equal([await b.readKept("receipt", "key"), await b.claim(claim("b"))], [undefined, "busy"], "after a refusal");
    await a.append({ parts: [part("x", 2)], claims });
    equal((await b.readKept("receipt", "key"))?.[0], 7, "the record");
  });
  test("an append whose required part is refused changes nothing", async (a, b) => {
    const required = ["x", "y"];
    await b.append({ parts: [{ key: "y", type: "counter", epoch: 2 }] });
    await fails("LOCKED", () => a.append({ parts: [part("x", 1), part("y", 1)], required }));
    equal(await contents(b, "x"), undefined, "stored");
    equal((await a.append({ parts: [part("x", 1), part("y", 1, 3)], required })).size, 2, "accepted parts");
  });
  test("an append whose claim was taken over changes nothing", async (a, b) => {
    await a.claim(claim("a", 0));
    equal(await b.claim(claim("b")), "claimed", "an expired claim");
    await fails("LOCKED", () => a.append({ parts: [part("x", 1)], claims: [{ ...claim("a"), body: bytes(7) }] }));
    await b.release(claim("b"));
    await fails("LOCKED", () => a.append({ parts: [part("x", 1)], claims: [claim("a")] }));
    equal([await contents(b, "x"), await b.readKept("receipt", "key")], [undefined, undefined], "stored");
  });
}

function eras(test: Test): void {
  const calls = (journal: SharedJournal): (() => Promise<unknown>)[] => [
    () => write(journal, part("x", 2)),
    () => journal.poll(undefined),
    () => journal.read([{ key: "x", after: -1 }]),
    () => journal.compact({ key: "x", epoch: 1, position: 1, snapshot: snapshotOf(1) }),
    () => journal.list({ limit: 1 }),
    () => journal.readKept("kind", "name"),
    () => journal.listKept("kind", { limit: 1 }),
    () => journal.keep({ kind: "kind", name: "name", body: bytes(1) }),
    () => journal.removeKept("kind", "name"),
    () => journal.claim({ kind: "kind", name: "name", owner: "a", lifetimeMs: 1 }),
  ];
  test("in another era a handle fails, and a new one works", async (a, _b, subject) => {
    await write(a, part("x", 1));
    await subject.crash();
    const next = subject.journal();
    await next.open();
    for (const call of calls(a)) await fails("LOCKED", call);
    equal(await contents(next, "x"), [1, 1, 0, 0, undefined, [1]], "the group");
    await a.rejoin?.();
    if (a.rejoin !== undefined) equal(await contents(a, "x"), await contents(next, "x"), "after rejoin");
    await next.close();
    for (const call of calls(next)) await fails("NOT_OPEN", call);
  });
}
