// An always-on node. It stores the encrypted list for devices that are never online together, and has no key.
import { once } from "node:events";
import { createNode, sealedLog } from "coppice";
import { levelStorage } from "coppice/level";
import { LIST_ID } from "./list.ts";
import { startNetwork } from "./network.ts";

export async function keep(data: string, relay: string | undefined, invite: string | undefined): Promise<void> {
  await using network = await startNetwork(data, relay);
  const { devices, transport } = network;
  await using node = await createNode({ types: [sealedLog], storage: levelStorage(`${data}/node`), transport });
  if (invite !== undefined) await devices.join(invite);
  else if (devices.list().length === 0) throw new Error("The keeper is not paired. Type /keeper on a device.");
  const show = (): void =>
    console.log(`Keeping ${node.group(LIST_ID)?.events ?? 0} writes, which this node cannot read.`);
  node.onChange(show);
  show();
  await Promise.race([once(process, "SIGINT"), once(process, "SIGTERM")]);
}
