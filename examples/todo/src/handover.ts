// Hands keys to the other devices whenever two are linked, on their own connection. Nothing of it reaches the keeper.
import { createHmac } from "node:crypto";
import type { Node } from "coppice";
import { type DirectMessages, type Pairing, directMessages } from "coppice/libp2p";
import type { KeyRing } from "coppice/sealed";

export const KEEPER = "keeper";

/** The devices that share a key: those of one person, or those of a space. */
export interface Circle {
  recipients(): string[];
  messages(receive: (peer: string, bytes: Uint8Array) => void): DirectMessages;
  onChange?(listener: () => void): void;
}

/** Keeps the newest key from removed devices. */
export interface Rotation {
  /** Tells another device which removals the newest key follows. */
  readonly handled: readonly string[];
  /** Whether a key with that `handled` follows all removals that this device knows. */
  areAllIn(handled: readonly string[]): boolean;
  rotateIfDue(): Promise<void>;
}

export function circleOf(devices: Pairing): Circle {
  return {
    recipients: () => devices.list().flatMap(({ peer, label }) => (label === KEEPER ? [] : peer)),
    messages: (receive) => directMessages(devices, receive),
    onChange: (listener) => devices.roll?.onChange(listener),
  };
}

interface Message {
  /** The sender's `Rotation.handled`. */
  readonly removals: readonly string[];
  /** One for each key of the sender. */
  readonly proofs: readonly string[];
  /** Those that the receiver lacks. */
  readonly keys: readonly string[];
  /** Whether the sender has had no message on this link. */
  readonly isAsking: boolean;
}

/** Shows that a device has a key. It is of no use to any other sender. */
function proofOf(key: string, from: string, to: string): string {
  return createHmac("sha256", key).update(`todo ${from} ${to}`).digest("base64");
}

function parse(bytes: Uint8Array): Message {
  const message = JSON.parse(Buffer.from(bytes).toString()) as Message;
  if ([message.removals, message.proofs, message.keys].every(Array.isArray)) return message;
  throw new Error("A device has sent a malformed message.");
}

/** Returns a function that resolves once the newest key follows all removals. */
export function handOverKeys(
  node: Node,
  circle: Circle,
  ring: KeyRing,
  removals: Rotation,
  report: (error: unknown) => void,
): () => Promise<void> {
  const heard = new Map<string, Message>();
  const sent = new Map<string, string>();

  const take = async (peer: string): Promise<void> => {
    const message = heard.get(peer);
    // The newest key of a device that has missed a removal may be one that the removed device has.
    if (message === undefined || !removals.areAllIn(message.removals)) return;
    heard.set(peer, { ...message, keys: [] });
    if (message.keys.length > 0) await ring.add(...message.keys);
  };
  const tell = (peer: string): void => {
    const [own, theirs] = [ring.export(), heard.get(peer)?.proofs];
    const text = JSON.stringify({
      removals: removals.handled,
      proofs: own.map((key) => proofOf(key, node.id, peer)),
      keys: theirs === undefined ? [] : own.filter((key) => !theirs.includes(proofOf(key, peer, node.id))),
      isAsking: theirs === undefined,
    } satisfies Message);
    if (text !== sent.get(peer) && messages.send(peer, Buffer.from(text))) sent.set(peer, text);
  };
  const exchange = async (): Promise<void> => {
    await removals.rotateIfDue();
    for (const peer of circle.recipients()) await take(peer).catch(report);
    for (const peer of circle.recipients()) tell(peer);
  };
  let turn = Promise.resolve();
  const update = (): Promise<void> => (turn = turn.then(exchange, exchange));
  const changed = (): void =>
    void update().catch((error: { code?: string }) => error.code === "CLOSED" || report(error));

  const messages = circle.messages((peer, bytes) => {
    const message = parse(bytes);
    // The keeper can pair a node under any label, but cannot give it a key.
    if (!ring.export().some((key) => message.proofs.includes(proofOf(key, peer, node.id)))) return;
    heard.set(peer, message);
    if (message.isAsking) sent.delete(peer);
    changed();
  });
  node.onPeer((_event, peer) => {
    heard.delete(peer);
    sent.delete(peer);
    changed();
  });
  ring.subscribe(changed);
  circle.onChange?.(changed);
  changed();
  return update;
}
