/**
 * The certificate with which a node proves its peer id in TLS: X.509 (RFC 5280, 4.1) with the extension of libp2p.
 *
 * All but the keys is constant, so it is written here: loading a library for X.509 takes a fifth of a node's start.
 */
import { publicKeyToProtobuf } from "@libp2p/crypto/keys";
import type { PrivateKey } from "@libp2p/interface";
import { X509Certificate, generateKeyPairSync, randomBytes, sign } from "node:crypto";
import { SIGNED_PREFIX } from "./certificate.ts";

/** A certificate and its key, as PEM. */
export interface LinkCertificate {
  readonly cert: string;
  readonly key: string;
}

const TAG = {
  boolean: 0x01,
  integer: 0x02,
  bitString: 0x03,
  octetString: 0x04,
  objectId: 0x06,
  utcTime: 0x17,
  generalizedTime: 0x18,
  sequence: 0x30,
  version: 0xa0,
  extensions: 0xa3,
} as const;

const VERSION_3 = der("version", der("integer", Buffer.of(2)));
/** 1.2.840.10045.4.3.2 */
const ECDSA_WITH_SHA256 = der("sequence", der("objectId", Buffer.from("2a8648ce3d040302", "hex")));
/** 1.3.6.1.4.1.53594.1.1 */
const LIBP2P_EXTENSION = der("objectId", Buffer.from("2b0601040183a25a0101", "hex"));
const CRITICAL = der("boolean", Buffer.of(0xff));
const NO_NAME = der("sequence");
/** From 1970 to the date that stands for no end (RFC 5280, 4.1.2.5). */
const ALWAYS = der(
  "sequence",
  der("utcTime", Buffer.from("700101000000Z")),
  der("generalizedTime", Buffer.from("99991231235959Z")),
);

/**
 * Valid at any time: with a start date, peers would hang up on a node whose clock is ahead, and that node could not learn
 * why. Its key lives only as long as the process.
 */
export async function createLinkCertificate(identity: PrivateKey): Promise<LinkCertificate> {
  const { publicKey, privateKey: key } = generateKeyPairSync("ec", {
    namedCurve: "P-256",
    publicKeyEncoding: { type: "spki", format: "der" },
    privateKeyEncoding: { type: "pkcs8", format: "pem" },
  });
  const signedKey = der(
    "sequence",
    der("octetString", publicKeyToProtobuf(identity.publicKey)),
    der("octetString", await identity.sign(Buffer.concat([SIGNED_PREFIX, publicKey]))),
  );
  const extension = der("sequence", LIBP2P_EXTENSION, CRITICAL, der("octetString", signedKey));
  const extensions = der("extensions", der("sequence", extension));
  // The first byte keeps the number positive, and without a leading zero.
  const serial = der("integer", Buffer.of(1), randomBytes(8));
  const body = der("sequence", VERSION_3, serial, ECDSA_WITH_SHA256, NO_NAME, ALWAYS, NO_NAME, publicKey, extensions);
  const signature = der("bitString", Buffer.of(0), sign("sha256", body, key));
  return { cert: new X509Certificate(der("sequence", body, ECDSA_WITH_SHA256, signature)).toString(), key };
}

/** An element in DER, of less than 64 KiB. */
function der(tag: keyof typeof TAG, ...parts: Uint8Array[]): Buffer {
  const content = Buffer.concat(parts);
  const { length } = content;
  const long = length < 256 ? [0x81, length] : [0x82, length >> 8, length & 0xff];
  return Buffer.concat([Buffer.of(TAG[tag], ...(length < 128 ? [length] : long)), content]);
}
