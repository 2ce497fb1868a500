// A restored sole server, whose authors return after the others have rebased. Each of them has seen all writes.
import {
  checkEntries,
  dwFlag,
  ewFlag,
  lwwMap,
  mvRegister,
  orMap,
  orSet,
  pnCounter,
  rwSet,
  sealedLog,
  struct,
  tree,
} from "coppice";
import { createKey, sealed } from "coppice/sealed";
import { expect, it } from "vitest";
import { sleep } from "../simulation/fleet/virtual-time.ts";
import { CARDS, type Site, onSite, rowsOf } from "./site.ts";

const ID = ["values"];
const KEY = createKey();
type Type = Site["types"][number];
/** The first write is in the backup. Ann, Bob and Cat make the others. */
type Course = { type: Type; writes: ((mutator: never) => unknown)[] };

function course<Mutator>(
  type: Type & { mutator(...args: never[]): Mutator },
  ...writes: ((mutator: Mutator) => unknown)[]
): Course {
  return { type, writes };
}

const enable = (flag: { enable(): void }) => flag.enable();
const disable = (flag: { disable(): void }) => flag.disable();
const COURSES: Record<string, Course> = {
  ewFlag: course(ewFlag, disable, enable, disable),
  dwFlag: course(dwFlag, enable, disable, enable),
  "three writes of a flag": course(ewFlag, disable, enable, enable, disable),
  "flags in a struct": course(
    struct({ on: ewFlag, off: dwFlag }),
    (m) => m.off.enable(),
    (m) => [m.on.enable(), m.off.disable()],
    (m) => [m.on.disable(), m.off.enable()],
  ),
  "a flag beside a deletion": course(
    orMap(ewFlag),
    (m) => m.at("other").enable(),
    (m) => [m.at("k").enable(), m.delete("other")],
    (m) => m.at("k").disable(),
  ),
  rwSet: course(
    rwSet<string>(),
    (m) => m.add("k"),
    (m) => [m.delete("k"), m.add("own")],
    (m) => m.add("k"),
  ),
  mvRegister: course(
    mvRegister<number>(),
    (m) => m.set(0),
    (m) => m.set(1),
    (m) => m.set(2),
    (m) => m.set(3),
  ),
  "a deleted key": course(
    lwwMap<number>(),
    (m) => m.set("k", 0),
    (m) => [m.set("k", 1), m.set("own", 1)],
    (m) => m.set("k", 2),
    (m) => m.delete("k"),
  ),
  "a new element beside another's": course(
    orSet<string>(),
    (m) => m.add("old"),
    (m) => m.add("k"),
    (m) => m.add("other"),
    (m) => m.delete("k"),
  ),
  "a key that is written again": course(
    orMap(pnCounter),
    (m) => m.at("k").increment(1),
    (m) => m.at("k").increment(10),
    (m) => m.delete("k"),
    (m) => m.at("k").increment(100),
  ),
  "a moved and removed node": course(
    tree<number>(),
    (m) => [m.create("k", 1), m.create("parent", 1)],
    (m) => m.create("other", 1),
    (m) => m.move("k", "parent"),
    (m) => m.delete("k"),
  ),
};
const USERS = ["ann", "bob", "cat"];
const ORDERS = ["bob ann cat", "bob cat ann", "cat ann bob", "cat bob ann"];

/** Returns the value before the restore, and a way to open the group as a user. */
async function restored(site: Site, { type, writes }: Course) {
  site.types = [CARDS.type, type.encryption ? sealedLog : type];
  await site.serve();
  const open = async (user: string) => {
    const { node } = await site.open(user, { types: [CARDS.type, type] });
    return { node, replica: await node.open(ID, type) };
  };
  const devices = [];
  for (const user of ["founder", ...USERS]) devices.push(await open(user));
  let backup;
  for (const [index, write] of writes.entries()) {
    await devices[index]?.replica.mutate((mutator) => void write(mutator as never));
    await site.rest();
    backup ??= await site.backup("server");
  }
  const before = devices[1]?.replica.value();
  await site.close("founder", ...USERS);
  await site.serve(backup);
  return { before, open };
}

async function expectHealed(site: Site, given: Course, order: string): Promise<void> {
  const { before, open } = await restored(site, given);
  const listed = [];
  for (const user of order.split(" ")) {
    const { node } = await open(user);
    await sleep(10_000);
    expect(await site.rest()).toBe(true);
    listed.push(...(await node.superseded()).flatMap(({ writes }) => writes ?? []));
  }
  const { replica } = await open("newcomer");
  await site.rest();
  expect({ value: replica.value(), listed }).toEqual({ value: before, listed: [] });
}

it.for(
  Object.keys(COURSES).flatMap((name) =>
    ORDERS.flatMap((order) => [false, true].map((isSealed) => ({ name, order, isSealed }))),
  ),
)("$name has its former value after $order have returned; encrypted: $isSealed", ({ name, order, isSealed }) =>
  onSite((site) => {
    const { type, writes } = COURSES[name] as Course;
    return expectHealed(site, { type: isSealed ? sealed(type, [KEY]) : type, writes }, order);
  }),
);

it.for(ORDERS)("a key stays deleted although only its deleter may delete: %s", (order) =>
  onSite((site) => {
    const check = checkEntries(ID, lwwMap<number>(), ({ after, user }) =>
      after === undefined && user.id !== "cat" ? "only Cat deletes" : undefined,
    );
    site.access = { checks: [check] };
    return expectHealed(site, COURSES["a deleted key"] as Course, order);
  }),
);

it("a late write counts if its author's own deletion of the key is refused", () =>
  onSite(async (site) => {
    await site.serve();
    const [ann, bob] = [await site.open("ann"), await site.open("bob")];
    await bob.cards.put({ board: "p", id: "old" });
    await site.rest();
    const backup = await site.backup("server");
    await ann.cards.put({ board: "p", id: "x", title: "kept" });
    await site.rest();
    await bob.cards.put({ board: "p", id: "y" });
    await site.rest();
    await ann.node.disconnect("server");
    void ann.cards.delete(["p", "x"]);
    await site.close("ann", "bob");
    await site.serve(backup);
    for (const user of ["bob", "ann"]) {
      await site.open(user);
      await sleep(10_000);
    }
    expect([await site.rest(), rowsOf(site.server)]).toEqual([true, ["p.old", "p.x", "p.y"]]);
  }));
