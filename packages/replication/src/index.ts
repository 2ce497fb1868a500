export { ReplicationError, type ReplicationErrorCode } from "./error.ts";
export { createNode } from "./create-node.ts";
export type { AccessControl, RecheckListener } from "./access/access-control.ts";
export type {
  Access,
  AccessContext,
  CredentialSource,
  IdentifyContext,
  RecheckOptions,
} from "./access/access-options.ts";
export { checkEntries, checkValue } from "./access/checks.ts";
export type { Check, CheckFunction, CheckedChange, CheckedEntry, UserWrite } from "./access/permissions/check.ts";
export { type PrecheckOptions, precheck } from "./node/precheck.ts";
export type { LoginStatus } from "./client/protocol/own-credentials.ts";
export type { ClientStatus } from "./member/client-status.ts";
export { type Budget, CompiledRules, type Rules, type User } from "./access/permissions/rules.ts";
export { allows } from "./core/levels.ts";
export { BROADCAST_BYTES_MAX, CREDENTIAL_BYTES_MAX, type Level } from "./core/wire/messages.ts";
export type { Durability, Publish } from "./core/lifecycle/commit-pipeline.ts";
export { DEFAULT_LIMITS, type Limits } from "./core/limits.ts";
export type { Origin } from "./core/group/changes.ts";
export {
  type MemoryFaults,
  type MemoryNetwork,
  type MemoryNetworkOptions,
  type MemoryTransportOptions,
  type Schedule,
  createMemoryNetwork,
} from "./memory/memory-transport.ts";
export type { Verdict } from "./core/sync/verification.ts";
export type { PeerEvent } from "./replica/subscriptions.ts";
export type { BaseNode } from "./node/base-node.ts";
export { type ClientOptions, createClient } from "./create-client.ts";
export { type EraseOptions, eraseClient } from "./erase-client.ts";
export type { Node } from "./member/node.ts";
export type { FormerWrite } from "./member/receipts.ts";
export type { Widened } from "./node/node-options.ts";
export { type InspectedGroup, type WaitingFor, inspect } from "./inspect.ts";
export { type SaveState, type SaveStateStore, saveState } from "./node/save-state.ts";
export type { GroupListOptions } from "./node/group-list.ts";
export type {
  ChangedGroups,
  CollectOptions,
  CollectionReport,
  Lag,
  PeerStatus,
  VerificationReport,
} from "./node/node-reports.ts";
export type { DomainPolicy, GroupPolicy, NodeOptions } from "./node/node-options.ts";
export type { OpenOptions } from "./node/role.ts";
export type { Notice } from "./node/settings.ts";
export type { SignalOptions } from "./option-checks.ts";
export type { Logger } from "./logger.ts";
export type { Metric, MetricSample, MetricsRegistry } from "./metrics.ts";
export { type RestoreOptions, type RestoreStep, digestOf, planRestore, restoreAt } from "./replica/point-in-time.ts";
export type { Presence, PresenceOptions } from "./replica/presence.ts";
export type { RecoverOptions, RecoveryProgress, RecoveryReport, StoredContents } from "./member/recovery.ts";
export type { ReadBarrierOptions } from "./replica/group-host.ts";
export type { GroupStatus } from "./replica/group-status.ts";
export { type Change, type Replica, type ReplicaOf, type SubscribeOptions } from "./replica/replica.ts";
export type { Layered } from "./replica/layer.ts";
export { OpenWrite, watchKeys } from "./replica/open-write.ts";
export {
  SESSION_TOKEN_BYTES_MAX,
  extendSessionToken,
  mergeSessionTokens,
  sessionTokenConcerns,
} from "./replica/session-token.ts";
export {
  type DiscoverySource,
  FRAME_BYTES_MAX,
  type Link,
  type LinkEnd,
  type PeerId,
  type Transport,
  type TransportContext,
  type TransportEvents,
} from "./transport.ts";
export type { RefusalCode } from "./client/common/refusal-reasons.ts";
export type { SetAsideWrite } from "./client/rebase/set-aside-writes.ts";
export type { SupersededContent, SupersededGroup } from "./replica/superseded.ts";
export type { WaitOptions } from "./waiting.ts";
export { Acknowledged } from "./replica/acknowledged.ts";
export type { AckLevel, MutateOptions, Write } from "./replica/write.ts";
export type { UndoSubscription } from "./replica/undo-watchers.ts";
export { type UndoManager, createUndoManager } from "./replica/undo-manager.ts";
export { type ShareLink, parseShareLink } from "./access/share-link.ts";
export type { NewShare, Share, ShareOptions } from "./access/shares.ts";
export type { ListGroupsOptions, ListedGroup } from "./member/stored-groups.ts";
export type { Feed, FeedChange, FeedStatus, FeedSweep, FeedUser, FeedVersion } from "./node/feed.ts";
export type { DeliverOptions } from "./member/deliver.ts";
export type { RemoveSupersededOptions } from "./node/remove-superseded.ts";
export type { LeaveOptions, LeaveReport } from "./member/leave.ts";
export type { CaughtUpOptions, CaughtUpProgress } from "./member/caught-up.ts";
export type { Condition, ConditionKind } from "./member/condition.ts";
export type { MemberPhase } from "./core/membership/membership.ts";
