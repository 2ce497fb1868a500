// What the other packages of this project need of a fleet's journal. Pages load none of it.
export { decodeSuperseded, encodeSuperseded, supersededKey } from "../store/formats/set-aside.ts";
export { SUPERSEDED_SPACE } from "../store/formats/store-keys.ts";
export { type MemoryFleet, memoryFleet } from "./memory-fleet.ts";
export type * from "./shared-journal.ts";
export * from "./shared-records.ts";
export { EraEnded, StatementFailed } from "./failures.ts";
export { Interest } from "./interest.ts";
export { checkFleet } from "./check-fleet.ts";
export { fleetGroups } from "./fleet-groups.ts";
export { IMPORT_KIND, fleetMarks } from "./fleet-marks.ts";
export { allKept, countSharedGroups } from "./pages.ts";
export { CredentialRecords } from "./credential-records.ts";
