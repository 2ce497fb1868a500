// A node in memory that holds some groups as of a time, so that code which needs a node, such as a table, can read them.
import { VersionVector } from "@coppice/crdt";
import { encodeGroupId } from "@coppice/storage";
import type { StateTransfer } from "../../../core/group/changes.ts";
import { ReplicationError } from "../../../error.ts";
import type { BaseNode } from "../../../node/base-node.ts";
import type { Driver } from "../../../node/driver.ts";
import type { Call } from "./exchange.ts";
import { type Past, exists, timeText } from "./past.ts";

/** An empty node in memory. Its program's writes throw `refusal`. */
export type StartScratch = (refusal: Error) => Promise<{ readonly node: BaseNode; readonly driver: Driver }>;

export interface PastNodeEnvironment {
  readonly driver: Driver;
  readonly past: Past;
  readonly startScratch: StartScratch | undefined;
}

/** The caller closes the result. Groups of types without code are left out. */
export async function pastNode(
  { driver, past, startScratch }: PastNodeEnvironment,
  selection: string,
  at: number,
  call: Call,
): Promise<BaseNode> {
  const refusal = new ReplicationError("FORBIDDEN", `this shows the past, as of ${timeText(at)}, and takes no writes`);
  const { node, driver: own } = await (startScratch as StartScratch)(refusal);
  try {
    for (const id of Array.from(driver.core.groups.viewsAfter(selection, ""), (view) => view.id)) {
      const timeline = await past.timeline(id, call);
      // A partition that was erased, or deleted before the history begins, must not hide the others.
      if (timeline.spans.length === 0 && driver.core.groups.view(encodeGroupId(id))?.isEmpty === true) continue;
      const point = await past.pointAt(id, timeline, at, call);
      const type = past.typeOf(point.type);
      if (!exists(point) || type === undefined) continue;
      const state = (await past.stateOf(id, point, type, call.signal)).stateFor(new VersionVector());
      const group = own.core.open(id, type, false);
      own.core.table.load(group);
      group.engine?.joinState(state as StateTransfer);
    }
    return node;
  } catch (error) {
    await node.close();
    throw error;
  }
}
