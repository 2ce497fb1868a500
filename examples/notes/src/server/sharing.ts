// Turns what owners write into `shares` into rights, and into rows of the others' inboxes.
import type { GroupId, Level, Node } from "coppice";
import { openTable } from "coppice/collections";
import { imagesId, inbox, noteOf, shares, textId } from "../model.ts";

export type Sharing = Awaited<ReturnType<typeof openSharing>>;

export async function openSharing(node: Node) {
  const granted = await openTable(node, inbox);
  granted.subscribe((changes) => {
    for (const { before, after } of changes) {
      const share = after ?? before;
      if (share === undefined) continue;
      for (const below of [imagesId(share), textId(share)]) node.recheckAccess({ user: share.user, below });
    }
  });

  return {
    /** Follows the shares of one owner, which the server's check has validated. */
    async follow(owner: string): Promise<void> {
      const table = await openTable(node, shares, { partition: owner });
      const copy = (): void => {
        const valid = [...table.rows()];
        const kept = new Set(valid.map(({ id, user }) => `${id} ${user}`));
        granted.deleteAll({ by: "owner", eq: owner, filter: ({ id, user }) => !kept.has(`${id} ${user}`) });
        for (const share of valid) granted.put(share);
      };
      table.subscribe(copy);
      copy();
    },

    /** What a user may do with a group that is not their own. */
    levelOf(user: string, group: GroupId): Level {
      const note = noteOf(group);
      return (note && granted.get([user, note.owner, note.id])?.level) ?? "none";
    },
  };
}
