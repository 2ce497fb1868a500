// What no change to protocol or storage can beat: the bare type, and for each of its maps an empty group, opened in a node
// that has neither peers nor a disk.
import { createNode, lwwMap } from "coppice";
import { system as bare } from "./bare.ts";
import type { Client, Host, System } from "./system.ts";

async function withGroups<Member extends Host | Client>(member: Member): Promise<Member> {
  const node = await createNode({});
  const replicas: unknown[] = [];
  return {
    ...member,
    async open(id: string) {
      const map = member.open(id);
      replicas.push(await node.open(["m", id], lwwMap()));
      return await map;
    },
  };
}

export const system: System = {
  host: (directory) => bare.host(directory).then(withGroups),
  client: (address) => bare.client(address).then(withGroups),
};
