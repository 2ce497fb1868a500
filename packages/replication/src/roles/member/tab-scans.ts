// What a tab's `Node` needs of its storage beyond a node of `createClient`.
import { type BaseGroupStorage, type GroupStorage, decodeGroupKey } from "@coppice/storage";
import { checkAborted } from "@coppice/storage/basics";
import type { Core } from "../../core/core.ts";
import { holderOnly } from "../../node/node-storage.ts";

/** @param storage a plain object, as `tabStorage` returns it */
export function withScans(storage: BaseGroupStorage, core: () => Core): GroupStorage {
  return {
    ...storage,
    async *loadGroups(options) {
      for (const key of [...core().groups.keys()].sort()) {
        checkAborted(options?.signal);
        const stored = await storage.load(decodeGroupKey(key));
        if (stored !== undefined) yield [stored];
      }
    },
    history: holderOnly,
    row: holderOnly,
    listJournalled: holderOnly,
  };
}
