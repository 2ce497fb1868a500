// Whose a TLS certificate of libp2p is: https://github.com/libp2p/specs/blob/master/tls/tls.md#peer-authentication
import { publicKeyFromRaw } from "@libp2p/crypto/keys";
import type { PeerId } from "@libp2p/interface";
import { peerIdFromPublicKey } from "@libp2p/peer-id";
import type { X509Certificate } from "node:crypto";

/** The extension 1.3.6.1.4.1.53594.1.1 in DER, up to the Ed25519 key in it. Two bytes of length and the signature follow. */
const EXTENSION_HEAD = Buffer.from("060a2b0601040183a25a01010101ff046a3068042408011220", "hex");
const KEY_BYTES = 32;
const SIGNATURE_BYTES = 64;
/** A peer signs this, followed by the key of its certificate. */
export const SIGNED_PREFIX: Buffer = Buffer.from("libp2p-tls-handshake:");

/**
 * The peer that has signed the key of a certificate. Rejects when the certificate is not valid, or is not of `expected`.
 *
 * `@libp2p/tls` parses certificates in JavaScript, which is the largest part of a new link's time. So a valid one of the
 * form that our nodes make is recognized here with OpenSSL, and the library judges all others.
 */
export async function peerOfCertificate(certificate: X509Certificate, expected: PeerId | undefined): Promise<PeerId> {
  const peer = await signerOf(certificate);
  if (peer !== undefined && expected?.equals(peer) !== false) return peer;
  const { verifyPeerCertificate } = await import("@libp2p/tls/utils");
  return await verifyPeerCertificate(certificate.raw, expected);
}

async function signerOf(certificate: X509Certificate): Promise<PeerId | undefined> {
  const { raw, publicKey, validFrom, validTo } = certificate;
  const isCurrent = Date.parse(validFrom) <= Date.now() && Date.now() <= Date.parse(validTo);
  if (!isCurrent || !certificate.verify(publicKey)) return undefined;
  // Where these bytes stand does not matter: the proof is the signature, over the key that the handshake was made with.
  const at = raw.indexOf(EXTENSION_HEAD);
  const rest = raw.subarray(at + EXTENSION_HEAD.length);
  const signature = rest.subarray(KEY_BYTES + 2, KEY_BYTES + 2 + SIGNATURE_BYTES);
  if (at < 0 || signature.length < SIGNATURE_BYTES) return undefined;
  const identity = publicKeyFromRaw(Uint8Array.from(rest.subarray(0, KEY_BYTES)));
  const signed = Buffer.concat([SIGNED_PREFIX, publicKey.export({ type: "spki", format: "der" })]);
  return (await identity.verify(signed, signature)) ? peerIdFromPublicKey(identity) : undefined;
}
