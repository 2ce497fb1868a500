// What the node of a tab leaves to the holder's node, which has the store and the peers. `tabs` implements it.
import type { AnyCrdtType } from "@coppice/crdt";
import type { GroupId } from "@coppice/storage";
import type { LoginStatus } from "../core/access/own-credentials.ts";
import type { SignalOptions } from "../option-checks.ts";
import type { OpenOptions } from "./node-options.ts";
import type { Lag, PeerStatus } from "./node-reports.ts";
import type { Watchers } from "./watchers.ts";

/** Methods of a node that the holder's node runs for every tab. */
export type Forwarded =
  | "delete"
  | "pin"
  | "unpin"
  | "forget"
  | "verify"
  | "collect"
  | "holders"
  | "snapshot"
  | "sync"
  | "connect"
  | "disconnect"
  | "renewCredential";

export interface HolderNode {
  /** As the holder told it last. */
  readonly status: {
    readonly peers: readonly PeerStatus[];
    readonly addresses: readonly string[];
    readonly login: LoginStatus | undefined;
  };
  readonly loginWatchers: Watchers<(status: LoginStatus) => void>;
  /** Of the group of a key, or of all. */
  lags(key: string | undefined): readonly Lag[];
  /** Opens a group there, and then here. */
  open<Opened>(
    id: GroupId,
    type: AnyCrdtType,
    options: OpenOptions,
    here: (options: OpenOptions) => Promise<Opened>,
  ): Promise<Opened>;
  /** Runs a method there, after all that this tab has written so far. */
  call<Result>(method: Forwarded, argument: unknown, options?: SignalOptions): Promise<Result>;
  snapshot(id: GroupId | undefined, options: SignalOptions): Promise<void>;
  renewCredential(): void;
}
