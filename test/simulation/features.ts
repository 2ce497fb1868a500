// Which additions to the protocol a simulated node uses.
import { type Core, type CoreOptions, type Message, recoverVector } from "@coppice/replication/testing";
import { Random } from "./random.ts";

export type Protocol = Pick<CoreOptions, "features" | "wholeVectorActorsMax">;

/** Some nodes announce no feature, as the releases do. In some runs vectors of a few actors are sent as sketches. */
export function drawProtocol(seed: number, node: string): Protocol {
  const random = new Random(seed, "protocol");
  const isMixed = random.chance(0.25);
  return {
    features: isMixed && new Random(seed, `protocol of ${node}`).chance(0.4) ? [] : undefined,
    wholeVectorActorsMax: random.pick([1, 1, 3, 32]),
  };
}

/** The vector that a sketch stands for, if its sender's vector is still similar; any other message itself. */
export function expanded(message: Message, sender: Core | undefined): Message {
  if (message.kind !== "short" || message.table.length === 0) return message;
  const { group, intent, table } = message;
  const similar = sender?.groups.view(group.key)?.vector;
  const vector = similar && recoverVector(table, similar);
  return vector === undefined ? message : { kind: "vector", group, intent, vector };
}
