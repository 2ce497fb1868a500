export { ReplicationError, type ReplicationErrorCode } from "./error.ts";
export { createNode } from "./create-node.ts";
export type { AccessControl, RecheckListener } from "./clients/access/access-control.ts";
export type {
  Access,
  AccessContext,
  CredentialSource,
  IdentifyContext,
  RecheckOptions,
} from "./clients/access/access-options.ts";
export { checkEntries, checkValue } from "./clients/access/checks.ts";
export type {
  Check,
  CheckFunction,
  CheckedChange,
  CheckedEntry,
  UserWrite,
} from "./clients/access/permissions/check.ts";
export { type PrecheckOptions, precheck } from "./node/precheck.ts";
export type { LoginStatus } from "./clients/protocol/own-credentials.ts";
export type { ClientStatus } from "./roles/member/client-status.ts";
export { type Budget, CompiledRules, type Rules, type User } from "./clients/access/permissions/rules.ts";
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
} from "./transports/memory/memory-transport.ts";
export type { Verdict } from "./core/sync/verification.ts";
export type { PeerEvent } from "./node/replica/subscriptions.ts";
export type { BaseNode } from "./node/base-node.ts";
export { type ClientOptions, createClient } from "./create-client.ts";
export { type EraseOptions, eraseClient } from "./erase-client.ts";
export type { DeleteOptions, ForgetMemberOptions, Node } from "./roles/member/node.ts";
export type { History } from "./roles/member/history/history.ts";
export type {
  Author,
  ChangesOptions,
  ErasureReport,
  HistoryChange,
  Moment,
  ReadAtOptions,
  RevertOptions,
  RevertProgress,
  RevertedGroup,
} from "./roles/member/history/api.ts";
export type { FormerWrite } from "./roles/member/receipts.ts";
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
export type { SignalOptions } from "./basics/option-checks.ts";
export type { Logger } from "./basics/logger.ts";
export type { Metric, MetricSample, MetricsRegistry } from "./basics/metrics.ts";
export {
  type RestoreOptions,
  type RestoreStep,
  digestOf,
  planRestore,
  restoreAt,
} from "./node/replica/point-in-time.ts";
export type { Presence, PresenceOptions } from "./node/replica/presence.ts";
export type { RecoverOptions, RecoveryProgress, RecoveryReport, StoredContents } from "./roles/member/recovery.ts";
export type { ReadBarrierOptions } from "./node/replica/group-host.ts";
export type { GroupStatus } from "./node/replica/group-status.ts";
export { type Change, type Replica, type ReplicaOf, type SubscribeOptions } from "./node/replica/replica.ts";
export type { Layered } from "./node/replica/layer.ts";
export { OpenWrite, watchKeys } from "./node/replica/open-write.ts";
export { SESSION_TOKEN_BYTES_MAX, mergeSessionTokens, sessionTokenConcerns } from "./node/replica/session-token.ts";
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
export type { RefusalCode } from "./clients/common/refusal-reasons.ts";
export type { SetAsideWrite } from "./clients/rebase/set-aside-writes.ts";
export type { SetAsideContent, SetAsideGroup } from "./node/replica/set-aside.ts";
export type { WaitOptions } from "./basics/waiting.ts";
export { Acknowledged } from "./node/replica/acknowledged.ts";
export type { AckLevel, MutateOptions, Write } from "./node/replica/write.ts";
export type { UndoSubscription } from "./node/replica/undo-watchers.ts";
export { type UndoManager, createUndoManager } from "./node/replica/undo-manager.ts";
export { type ShareLink, parseShareLink } from "./clients/access/share-link.ts";
export type { NewShare, Share, ShareOptions } from "./clients/access/shares.ts";
export type { ListGroupsOptions, ListedGroup } from "./roles/member/stored-groups.ts";
export type { Feed, FeedChange, FeedStatus, FeedSweep, FeedUser, FeedVersion } from "./node/feed.ts";
export type { DeliverOptions } from "./roles/member/deliver.ts";
export type { RemoveSetAsideOptions } from "./node/remove-set-aside.ts";
export type { ActorOwner } from "./roles/member/actor-owners.ts";
export type { LeaveOptions, LeaveReport } from "./roles/member/leave.ts";
export type { CaughtUpOptions, CaughtUpProgress } from "./roles/member/caught-up.ts";
export type { Condition, ConditionKind } from "./roles/member/condition.ts";
export type { MemberPhase } from "./core/membership/membership.ts";
