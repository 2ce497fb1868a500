// Only members note the loads of a table, so `createNode` brings the code and `createClient` does not.
import { hasRepeatedLoads, noteLoad, removeRepeatedLoads, revertLoads } from "@coppice/crdt";
import { LoadSource } from "./load-source.ts";

/** The functions with which a table notes its loads, and removes those that members have repeated. */
export interface RowLoads {
  /** Without a name, the content identifies it. */
  readonly createSource: (name: string | undefined) => LoadSource;
  readonly note: typeof noteLoad;
  readonly hasRepeated: typeof hasRepeatedLoads;
  readonly removeRepeated: typeof removeRepeatedLoads;
  readonly revert: typeof revertLoads;
}

export const ROW_LOADS: RowLoads = {
  createSource: (name) => new LoadSource(name),
  note: noteLoad,
  hasRepeated: hasRepeatedLoads,
  removeRepeated: removeRepeatedLoads,
  revert: revertLoads,
};
