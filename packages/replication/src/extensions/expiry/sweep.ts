// Removes the old keys of one group.
import { type AnyCrdtType, type KeyAges, type VersionVector, builtinTypes } from "@coppice/crdt";
import { nextTurn } from "@coppice/storage/basics";
import type { GroupView } from "../../core/directory/group.ts";
import type { GroupEngine } from "../../core/group/engine.ts";
import type { Role } from "../../node/role.ts";
import type { Site } from "./site.ts";

/** Keys that are looked at in one turn of the event loop, and keys that one event removes. */
const SCAN_KEYS = 10_000;
const EVENT_KEYS = 500;

/** The types whose keys can expire, by name. They remove a key whatever its value is, so the node needs no type of the program. */
export const EXPIRING: ReadonlyMap<string, AnyCrdtType> = new Map(
  builtinTypes.filter(({ name }) => ["lwwmap", "ormap", "rowmap"].includes(name)).map((type) => [type.name, type]),
);

/** Removes the keys that `agesOf` calls old. If that leaves none, resolves to the version of the empty map. */
export async function sweep(
  role: Role,
  site: Site,
  group: GroupView,
  agesOf: (engine: GroupEngine) => KeyAges | undefined,
): Promise<VersionVector | undefined> {
  const { core } = role.driver;
  const { id, key, epoch, typeName } = group;
  const type = EXPIRING.get(typeName) as AnyCrdtType;
  const replica = await role.open<unknown, { delete(key: string): boolean }, unknown>(id, key, type, {});
  // The state may be replaced during each wait.
  const ages = (): KeyAges => {
    const engine = core.groups.get(key)?.engine;
    if (engine?.epoch !== epoch) throw new Error("the group was deleted or restored");
    const found = agesOf(engine);
    if (found === undefined) throw new Error(`its type replaces the apply of ${typeName}; use a built-in map`);
    return found;
  };
  try {
    const old = await findOld(ages());
    const obstacle = old.length === 0 ? undefined : await site.catchUp(group);
    if (obstacle !== undefined) throw new Error(obstacle);
    for (let start = 0; start < old.length; start += EVENT_KEYS) {
      const current = ages();
      const keys = old.slice(start, start + EVENT_KEYS).filter((each) => current.isOld(each));
      await replica.mutate((map) => keys.forEach((each) => map.delete(each)));
      core.counts.keysExpired += keys.length;
      await nextTurn();
    }
    return ages().isEmpty() ? core.groups.get(key)?.vector.clone() : undefined;
  } finally {
    replica.close();
  }
}

async function findOld(ages: KeyAges): Promise<string[]> {
  const old: string[] = [];
  let count = 0;
  for (const key of ages.keys()) {
    if (ages.isOld(key)) old.push(key);
    if (++count % SCAN_KEYS === 0) await nextTurn();
  }
  return old;
}
