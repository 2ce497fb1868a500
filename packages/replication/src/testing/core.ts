// The core without a node around it, for simulations that drive it themselves.
import type { CoreEffects as Effects } from "../core/core-options.ts";
export { ClientProtocol } from "../clients/serving/protocol.ts";
export { WriteGuard } from "../clients/serving/write-guard.ts";
export type { OwnLevel } from "../core/own-levels.ts";
export { nodeBytes } from "../core/node-name.ts";
export { Core, type CoreOptions } from "./joined-core.ts";
export { addDigest, equalDigest, formatDigest } from "../core/group/digest.ts";
export type { Group, GroupPhase } from "../core/directory/group.ts";
export { GroupHost, type HostEnvironment } from "./simulated-host.ts";
export { ReleasedReassembly as Reassembly } from "./released-reassembly.ts";
export { packFrames, RESUMABLE_ID_MIN, unpackFrame } from "../core/wire/frames.ts";
export { decodeAnyMessage as decodeMessage, encodeAnyMessage as encodeMessage } from "../core/wire/member-codec.ts";
export { encodeList } from "../clients/common/selection-list.ts";
export type { Message } from "../core/wire/messages.ts";
export type { ReleasedEngine as ReplicationServer } from "../core/group/released-engine.ts";
export { decodeRuns, encodeRuns, Run, RunWalk } from "../core/events/run.ts";
export { GroupTransaction } from "../core/events/group-transaction.ts";
export { RunBuilder } from "../core/events/run-builder.ts";
export { recoverVector } from "../core/wire/vector-sketch.ts";
export { markProcess, markRecounting } from "../core/group/actor-layout.ts";
export { retrySoon } from "../clients/protocol/writes/group-writes.ts";
export { writeNumber } from "../clients/common/write-ids.ts";
export { Sketch } from "../core/wire/sketch.ts";

/** Releases require `discovered`, which only the core of a member calls. */
export interface CoreEffects extends Effects {
  discovered: NonNullable<Effects["discovered"]>;
}
