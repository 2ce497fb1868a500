// The core without a node around it, for simulations that drive it themselves.
export { ClientProtocol } from "../core/access/client-protocol.ts";
export type { OwnLevel } from "../core/access/own-levels.ts";
export { nodeBytes } from "../core/node-name.ts";
export { Core } from "./joined-core.ts";
export type { CoreEffects, CoreOptions } from "../core/core-options.ts";
export { addDigest, equalDigest, formatDigest } from "../core/group/digest.ts";
export type { Group, GroupPhase } from "../core/directory/group.ts";
export { GroupHost, type HostEnvironment } from "../replica/group-host.ts";
export { packFrames, Reassembly, unpackFrame } from "../core/wire/frames.ts";
export { decodeMessage, encodeMessage } from "../core/wire/message-codec.ts";
export { encodeList } from "../core/wire/selection-list.ts";
export type { Message } from "../core/wire/messages.ts";
export type { ReplicationServer } from "../core/group/replication-server.ts";
export { decodeRuns, encodeRuns, Run, RunWalk } from "../core/events/run.ts";
export { GroupTransaction } from "../core/events/group-transaction.ts";
export { RunBuilder } from "../core/events/run-builder.ts";
export { Sketch } from "../core/wire/sketch.ts";
