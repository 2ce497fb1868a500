import { expect, test } from "vitest";
import type { Group } from "../../core/directory/group.ts";
import { Room } from "./room.ts";

const MB = 1e6;

/** A heap of 1 000 MB with the program's own data, and groups of 100 MB each. */
function setUp(ownMb: number, handles: readonly number[]) {
  const sizes = { stateBytes: 2 * MB, journalBytes: 0, engine: { type: {}, bytes: 2 * MB, recentBytes: 0 } };
  const groups = handles.map((count, usedAt) => ({ ...sizes, handles: count, watchers: 0, usedAt }) as Group);
  const active = new Set(groups);
  const live = () => (ownMb + 100 * active.size) * MB;
  const heap = {
    bytesMax: 1000 * MB,
    liveBytes: live(),
    garbage: 0,
    collections: 0,
    usedBytes: () => heap.liveBytes + heap.garbage,
    usesAtMost: (bytes: number) => heap.usedBytes() <= bytes,
    collect: () => void Object.assign(heap, { liveBytes: live(), garbage: 0, collections: heap.collections + 1 }),
  };
  const room = new Room(heap);
  room.cores.add({ active, housekeeping: { evict: (group: Group) => active.delete(group) } as never });
  return { room, heap, groups, loaded: () => [...active].map(({ usedAt }) => usedAt) };
}

test("nothing is unloaded or collected while there is room", () => {
  const { room, heap, loaded } = setUp(400, [0, 0]);
  expect([room.fits(50 * MB, { isHeavy: true }), loaded(), heap.collections]).toEqual([true, [0, 1], 0]);
});

test("garbage is no reason to refuse", () => {
  const { room, heap } = setUp(500, []);
  heap.garbage = 350 * MB;
  expect([room.fits(100 * MB), heap.collections]).toEqual([true, 1]);
});

test("idle groups give way, and those that are open or being written stay", () => {
  const { room, groups, loaded } = setUp(380, [1, 0, 0, 0]);
  room.spare(groups[1] as Group);
  expect([room.fits(200 * MB), loaded()]).toEqual([true, [0, 1]]);
});

test("a tight heap loses the older half of its idle groups, once", () => {
  const { room, heap, loaded } = setUp(320, [0, 0, 0, 0]);
  room.trim();
  room.trim();
  expect([loaded(), heap.collections]).toEqual([[2, 3], 0]);
});

test.each([
  [650, [true, true, true, true]],
  [720, [false, true, true, true]],
  [770, [false, false, true, true]],
  [830, [false, false, false, true]],
  [870, [false, false, false, false]],
])("with %i MB in use, heavy accounts stop first and small demands last", (ownMb, expected) => {
  const { room } = setUp(ownMb, []);
  const heavy = { isHeavy: true };
  expect([room.fits(MB, heavy), room.fits(100, heavy), room.fits(10 * MB), room.fits(MB)]).toEqual(expected);
  expect(room.fits(100)).toBe(true);
});
