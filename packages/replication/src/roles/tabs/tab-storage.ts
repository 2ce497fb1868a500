// The storage of a tab's node: the holder.
import "@coppice/storage/dispose-symbols";
import { type BaseGroupStorage, type GroupId, type StoredGroup, encodeGroupId } from "@coppice/storage";
import { emptyMeta } from "../../core/directory/group.ts";
import { holderOnly } from "../../node/node-storage.ts";
import type { HolderLink } from "./holder-link.ts";
import { unpack } from "./messages.ts";
import type { TabDriver } from "./tab-driver.ts";

export interface TabStorageEnvironment {
  readonly link: HolderLink;
  /** Whether the holder's storage can promise stable storage. */
  readonly canSync: boolean;
  driver(): TabDriver;
  close(): Promise<void>;
}

export function tabStorage({ link, canSync, driver, close }: TabStorageEnvironment): BaseGroupStorage {
  const sync = async (): Promise<void> => void (await link.call("node", ["sync", undefined, {}]));
  const load = async (id: GroupId): Promise<StoredGroup | undefined> => {
    const stored = await link.call("load", [id]);
    const group = driver().core.groups.view(encodeGroupId(id));
    if (group === undefined || group.phase === "deleted") return undefined;
    if (stored?.row.epoch === group.epoch) {
      driver().copies.get(group.key)?.show(stored.unconfirmed);
      return { ...stored, row: unpack(stored.row), snapshot: stored.snapshot && unpack(stored.snapshot) };
    }
    // It was deleted just now, which the subscription will tell. To find nothing would count as damage.
    const { key, typeName, epoch } = group;
    const row = {
      ...emptyMeta(id, key, typeName, epoch),
      key,
      snapshotBytes: 0,
      snapshotAt: 0,
      journalPosition: 0,
      degraded: false,
    };
    return { row, snapshot: undefined, records: [], nextPosition: 0, damage: [] };
  };
  return {
    durability: () => ({ durable: true, sync: canSync }),
    async commit(contents, options) {
      await driver().handOver(contents);
      if (canSync && options?.sync === true) await sync();
    },
    load,
    async *listSetAside(options) {
      yield (await link.call("superseded", [options?.id], options?.signal)).map(unpack);
    },
    removeSetAside: (id, epoch, serial) => link.call("removeSuperseded", [id, epoch, serial]),
    sync,
    close,
    [Symbol.asyncDispose]: close,
    // The node record is the holder's to write.
    readNode: async () => undefined,
    writeNode: async () => {},
    open: holderOnly,
    listGroups: holderOnly,
    readSecret: (name) => link.call("readSecret", [name]),
    writeSecret: (name, bytes) => link.call("writeSecret", [name, bytes]),
  };
}
