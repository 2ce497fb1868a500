// The lists that this person shares with others.
import { type Node, type Notice, lwwMap } from "coppice";
import { attachmentTypes } from "coppice/attachments";
import { levelStorage } from "coppice/level";
import type { Pairing } from "coppice/libp2p";
import { type KeyRing, createKeyRing, sealed } from "coppice/sealed";
import { type Space, type Spaces, openSpaces } from "coppice/spaces";
import { checkKeys, splitCode } from "./key.ts";
import { LIST_ID, SET_ASIDE, itemMap } from "./list.ts";
import { type SharedList, type Terminal, openSharedList } from "./shared-list.ts";

export interface Sharing {
  lists(): SharedList[];
  create(owner: string): Promise<SharedList>;
  join(code: string): Promise<SharedList>;
}

const keyMap = lwwMap<string[]>();

/** @param ownRing the ring of the private list */
export async function openSharing(
  { node, devices, data }: { readonly node: Node; readonly devices: Pairing; readonly data: string },
  ownRing: KeyRing,
  terminal: Terminal,
): Promise<Sharing> {
  const onNotice = ({ code, group, message }: Notice): void => {
    if (code === "SET_ASIDE" && String(group) === String(LIST_ID)) terminal.print(SET_ASIDE);
    else if (code === "STORAGE_FAILED") terminal.report(message);
  };
  const rings = new Map<string, KeyRing>();
  const spaces = await openSpaces(devices, (id) => {
    const ring = createKeyRing();
    rings.set(id, ring);
    return {
      types: [sealed(itemMap, ring), ...attachmentTypes],
      storage: levelStorage(`${data}/spaces/${id}`),
      onNotice,
    };
  });
  // A member hands the newest key only to a device that has an earlier one. The person's other devices find that one here.
  const firstKeys = await node.open(["todo", "shared-keys"], sealed(keyMap, ownRing), { allowLocked: true });
  const open = new Map<Space, SharedList>();
  const update = inTurns(async () => {
    for (const space of spaces.list()) {
      const [keys, ring] = [firstKeys.value()[space.id], rings.get(space.id)];
      if (keys !== undefined && ring !== undefined && !open.has(space)) {
        await ring.attach(space.node, { store: true });
        await ring.add(...keys);
        open.set(space, await openSharedList(space, ring, data, terminal));
      }
      open.get(space)?.changed();
    }
  });
  const changed = (): void =>
    void update().catch((error: { code?: string }) => error.code === "CLOSED" || terminal.report(error));
  spaces.subscribe(changed);
  firstKeys.subscribe(changed);
  await update();
  const storeKeys = (id: string, keys: string[]) => firstKeys.mutate((map) => map.set(id, keys), { ack: "sync" });
  return sharingOf(spaces, storeKeys, open, update);
}

function sharingOf(
  spaces: Spaces,
  storeKeys: (id: string, keys: string[]) => Promise<unknown>,
  open: ReadonlyMap<Space, SharedList>,
  update: () => Promise<void>,
): Sharing {
  const begin = async (space: Space, keys: string[]): Promise<SharedList> => {
    await storeKeys(space.id, keys);
    await update();
    return open.get(space) as SharedList;
  };
  return {
    lists: () => spaces.list().flatMap((space) => open.get(space) ?? []),
    async create(owner) {
      const key = await createKeyRing().rotate();
      return await begin(await spaces.create(`Shared by ${owner.slice(0, 50)}`, { as: owner.slice(0, 50) }), [key]);
    },
    async join(code) {
      const { invite, keys } = splitCode(code);
      if (keys.length === 0) throw new Error("This code has no key. Copy all that /share has printed.");
      await checkKeys(keys);
      return await begin(await spaces.join(invite), keys);
    },
  };
}

function inTurns(task: () => Promise<void>): () => Promise<void> {
  let turn = Promise.resolve();
  return () => (turn = turn.then(task, task));
}
