// A relay's signed statement of a reservation, in the envelope of libp2p's RFC 0002.
import { Writer } from "@coppice/crdt";
import { publicKeyToProtobuf } from "@libp2p/crypto/keys";
import type { PeerId, PrivateKey } from "@libp2p/interface";
import { utf8ToBytes } from "../../../basics/bytes.ts";
import { encodeMessage } from "./hop-message.ts";

const Voucher = { relay: 1, peer: 2, expiration: 3 } as const;
const Envelope = { publicKey: 1, payloadType: 2, payload: 3, signature: 5 } as const;

/** `expire` is in Unix seconds. */
export async function signVoucher(key: PrivateKey, peer: PeerId, expire: number): Promise<Uint8Array> {
  const type = Uint8Array.of(3, 2);
  const payload = encodeMessage(
    [Voucher.relay, key.publicKey.toMultihash().bytes],
    [Voucher.peer, peer.toMultihash().bytes],
    [Voucher.expiration, expire],
  );
  const signed = new Writer();
  for (const part of [utf8ToBytes("libp2p-relay-rsvp"), type, payload]) signed.bytes(part);
  return encodeMessage(
    [Envelope.publicKey, publicKeyToProtobuf(key.publicKey)],
    [Envelope.payloadType, type],
    [Envelope.payload, payload],
    [Envelope.signature, await key.sign(signed.take())],
  );
}
