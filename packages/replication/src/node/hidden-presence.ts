// Presence states of a layer above, which programs do not see. Each is the byte 0xff and the layer's own bytes.
import { equals } from "uint8arrays/equals";
import { concatBytes } from "../basics/bytes.ts";
import { PRESENCE_BYTES_MAX } from "../core/wire/messages.ts";
import { ReplicationError } from "../error.ts";
import type { Role } from "./role.ts";
import { encodeGroupId } from "@coppice/storage";
import type { PeerId } from "../transport.ts";
import { Replica } from "./replica/replica.ts";

/** No value begins with it, so `Presence.states` skips these states. */
const MARK = 0xff;
const GONE: Uint8Array = new Uint8Array(0);

export interface HiddenPresence {
  /** Returns false, and changes nothing, if the state is too large. Throws as `Presence.set` does. */
  set(user: string, state: Uint8Array): boolean;
  /** Also works once the handle is closed, since another one would keep the state alive. */
  clear(user: string): void;
  /**
   * The origins, this node's included, whose states differ from the last call's; undefined for one that has gone. It
   * needs a watcher, through which the arrival of a state costs no look at the others. A closed handle has no states.
   */
  changes(): Map<PeerId, Uint8Array | undefined>;
  /** The broadcasts of `fn` only repeat what is in presence, so a server may keep them until its next heartbeat. */
  routinely(fn: () => void): void;
  watch(fn: () => void): () => void;
}

/** Throws as `Replica.presence` does. */
export function hiddenPresence(replica: Replica<unknown, unknown>): HiddenPresence {
  const host = Replica.host(replica);
  const presence = host.presence();
  const cipher = replica.type.messages;
  const known = new Map<PeerId, Uint8Array>();
  /** What has arrived since the last look; undefined if anything may have changed. */
  let arrived: Map<PeerId, Uint8Array> | undefined;
  const look = (): Map<PeerId, Uint8Array> => {
    const states = arrived ?? new Map([...known.keys()].map((origin) => [origin, GONE]));
    try {
      if (arrived === undefined) for (const [origin, sent] of presence.states()) states.set(origin, sent);
      arrived = new Map();
    } catch (error) {
      if (!(error instanceof ReplicationError)) throw error;
    }
    return states;
  };
  return {
    set(user, state) {
      const plain = concatBytes(Uint8Array.of(MARK), state);
      const bytes = cipher?.seal(plain, "presence") ?? plain;
      if (bytes.length > PRESENCE_BYTES_MAX) return false;
      presence.set(bytes, user);
      return true;
    },
    clear(user) {
      try {
        presence.set(undefined, user);
      } catch {
        const { core } = (host.environment as Role).driver;
        const group = core.groups.get(encodeGroupId(replica.id));
        if (group !== undefined) core.presence.set(group, undefined, user);
      }
    },
    changes() {
      const changes = new Map<PeerId, Uint8Array | undefined>();
      for (const [origin, sent] of look()) {
        if (equals(known.get(origin) ?? GONE, sent)) continue;
        if (sent.length > 0) known.set(origin, sent);
        else known.delete(origin);
        const plain = cipher === undefined || sent.length === 0 ? sent : cipher.open(sent, "presence");
        changes.set(origin, plain?.[0] === MARK ? plain.subarray(1) : undefined);
      }
      return changes;
    },
    routinely(fn) {
      host.isRoutine = true;
      try {
        fn();
      } finally {
        host.isRoutine = false;
      }
    },
    watch: (fn) =>
      presence.watch((only) => {
        if (only === undefined) arrived = undefined;
        else arrived?.set(...only);
        fn();
      }),
  };
}
