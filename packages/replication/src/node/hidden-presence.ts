// Presence states of a layer above, which programs do not see. Each is the byte 0xff and the layer's own bytes.
import { equals } from "uint8arrays/equals";
import { concatBytes } from "../bytes.ts";
import { PRESENCE_BYTES_MAX } from "../core/wire/messages.ts";
import type { Role } from "./role.ts";
import { encodeGroupId } from "@coppice/storage";
import type { PeerId } from "../transport.ts";
import { Replica } from "../replica/replica.ts";

/** No value begins with it, so `Presence.states` skips these states, in every release. */
const MARK = 0xff;

export interface HiddenPresence {
  /** Returns false, and changes nothing, if the state is too large. Throws as `Presence.set` does. */
  set(user: string, state: Uint8Array): boolean;
  /** Also works once the handle is closed, since another one would keep the state alive. */
  clear(user: string): void;
  /** The states of all origins, this node's included. An unchanged state is the same object. Throws `CLOSED`. */
  states(): Uint8Array[];
  watch(fn: () => void): () => void;
}

/** Throws as `Replica.presence` does. */
export function hiddenPresence(replica: Replica<unknown, unknown>): HiddenPresence {
  const host = Replica.host(replica);
  const presence = host.presence();
  const cipher = replica.type.messages;
  let known = new Map<PeerId, { readonly sent: Uint8Array; readonly state: Uint8Array | undefined }>();
  const read = (origin: PeerId, sent: Uint8Array): { sent: Uint8Array; state: Uint8Array | undefined } => {
    const former = known.get(origin);
    if (former !== undefined && (former.sent === sent || equals(former.sent, sent))) return former;
    const plain = cipher === undefined ? sent : cipher.open(sent, "presence");
    return { sent, state: plain?.[0] === MARK ? plain.subarray(1) : undefined };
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
    states() {
      known = new Map([...presence.states()].map(([origin, sent]) => [origin, read(origin, sent)]));
      return [...known.values()].flatMap(({ state }) => (state === undefined ? [] : [state]));
    },
    watch: (fn) => presence.watch(fn),
  };
}
