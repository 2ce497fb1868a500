import type { PeerId } from "../../transport.ts";
import type { Group } from "../directory/group.ts";
import { Broadcasts } from "../peers/broadcasts.ts";
import type { CoreEnvironment } from "../peers/core-environment.ts";
import { type PresenceChange, PresenceTable } from "../peers/presence.ts";
import { Acknowledgements } from "./consistency/acknowledgements.ts";
import { MessageFilter } from "./message-filter.ts";
import { AntiEntropy } from "./anti-entropy.ts";
import { CatchUp } from "./consistency/catch-up.ts";
import type { Confirmations } from "./consistency/confirmations.ts";
import { Gossip } from "./gossip.ts";
import { MemberReads } from "./consistency/member-reads.ts";
import type { Responder } from "./responder.ts";

/** What members and clients alike talk to peers with; `PeerProtocol` hands each message to the part that it is for. */
export interface SyncParts {
  readonly acknowledgements: Acknowledgements;
  readonly antiEntropy: AntiEntropy;
  readonly filter: MessageFilter;
  readonly gossip: Gossip;
  readonly presence: PresenceTable;
  readonly broadcasts: Broadcasts;
  readonly catchUp: CatchUp;
  readonly reads: MemberReads;
}

/** The options of a core that concern these parts. */
export interface SyncOptions {
  readonly self: PeerId;
  readonly effects: {
    presenceChanged(group: Group, only?: PresenceChange): void;
    broadcast(group: Group, message: Uint8Array, origin: PeerId): void;
  };
}

/** What these parts need of their core beside what all share. */
export interface SyncEnvironment {
  /** Functions, because what only members have is built on these parts. */
  readonly responder: () => Responder | undefined;
  readonly confirmations: () => Confirmations | undefined;
  /** Something is to be sent. */
  wake(): void;
}

export function createSyncParts(core: CoreEnvironment, options: SyncOptions, environment: SyncEnvironment): SyncParts {
  const { self, effects } = options;
  const wake = (): void => environment.wake();
  const acknowledgements = new Acknowledgements(core, environment.responder);
  const filter: MessageFilter = new MessageFilter(core, (peer, group) => antiEntropy.tell(peer, group, "tell"));
  const antiEntropy = new AntiEntropy(core, filter, environment.responder);
  const catchUp = new CatchUp(core, antiEntropy);
  return {
    acknowledgements,
    antiEntropy,
    filter,
    gossip: new Gossip(core, antiEntropy, filter, environment.confirmations),
    presence: new PresenceTable(core, {
      self,
      changed: (group, only) => effects.presenceChanged(group, only),
      wake,
    }),
    broadcasts: new Broadcasts(core, {
      self,
      received: (...what) => effects.broadcast(...what),
      wake,
    }),
    catchUp,
    reads: new MemberReads(core, catchUp),
  };
}
