// What a node tells its feeds, and asks them. The implementation is in `extensions/feeds`, which only nodes with feeds load.
import type { Dot } from "@coppice/crdt";
import type { UserWrite } from "../../clients/access/permissions/check.ts";
import type { Group } from "../../core/directory/group.ts";
import type { FeedStatus } from "../../node/feed.ts";

/** @internal For the other packages of this project. */
export interface FeedObserver {
  /** Called in the tick of each write or deletion of a user, so that one commit stores it with its author. */
  wrote(group: Group, write: UserWrite, event?: Dot): void;
  status(): readonly FeedStatus[];
}
