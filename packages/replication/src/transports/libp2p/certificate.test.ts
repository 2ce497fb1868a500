import { generateKeyPair } from "@libp2p/crypto/keys";
import type { PrivateKey } from "@libp2p/interface";
import { peerIdFromPrivateKey } from "@libp2p/peer-id";
import { generateCertificate, verifyPeerCertificate } from "@libp2p/tls/utils";
import { X509Certificate } from "node:crypto";
import { expect, it, onTestFinished, vi } from "vitest";
import { peerOfCertificate } from "./certificate.ts";
import { createLinkCertificate } from "./link-certificate.ts";

vi.mock("@libp2p/tls/utils", { spy: true });

const [key, other] = [await generateKeyPair("Ed25519"), await generateKeyPair("Ed25519")];

async function certificateOf(signer: PrivateKey): Promise<X509Certificate> {
  return new X509Certificate((await generateCertificate(signer)).cert);
}

it.each([
  ["Ed25519", 0],
  ["secp256k1", 1],
] as const)("names the owner of a key of %s, asking the library %i times", async (type, calls) => {
  const owner = await generateKeyPair(type);
  vi.mocked(verifyPeerCertificate).mockClear();
  const peer = await peerOfCertificate(await certificateOf(owner), undefined);
  expect(String(peer)).toBe(String(peerIdFromPrivateKey(owner)));
  expect(verifyPeerCertificate).toHaveBeenCalledTimes(calls);
});

it.each([
  ["Ed25519", 0],
  ["secp256k1", 1],
] as const)("makes a certificate for a key of %s that libp2p accepts, valid at any time", async (type, calls) => {
  const owner = await generateKeyPair(type);
  const certificate = new X509Certificate((await createLinkCertificate(owner)).cert);
  expect(String(await verifyPeerCertificate(certificate.raw))).toBe(String(peerIdFromPrivateKey(owner)));
  expect([certificate.validFrom, certificate.validTo]).toEqual([
    "Jan  1 00:00:00 1970 GMT",
    "Dec 31 23:59:59 9999 GMT",
  ]);
  vi.mocked(verifyPeerCertificate).mockClear();
  await peerOfCertificate(certificate, peerIdFromPrivateKey(owner));
  expect(verifyPeerCertificate).toHaveBeenCalledTimes(calls);
});

it("refuses another peer than was dialled", async () => {
  const checked = peerOfCertificate(await certificateOf(key), peerIdFromPrivateKey(other));
  await expect(checked).rejects.toMatchObject({ name: "UnexpectedPeerError" });
});

it("refuses a certificate whose key the named peer has not signed", async () => {
  const mixed = { type: key.type, publicKey: key.publicKey, sign: other.sign.bind(other) } as PrivateKey;
  await expect(peerOfCertificate(await certificateOf(mixed), undefined)).rejects.toThrow("Could not verify signature");
});

it("refuses a damaged certificate", async () => {
  const { raw } = await certificateOf(key);
  const damaged = new X509Certificate(raw.map((byte, at) => (at === raw.length - 1 ? byte ^ 1 : byte)));
  await expect(peerOfCertificate(damaged, undefined)).rejects.toThrow("self signature");
});

it.each([
  ["2000-01-01", "not valid yet"],
  ["2500-01-01", "expired"],
])("refuses a certificate in %s", async (date, reason) => {
  const certificate = await certificateOf(key);
  const clock = vi.spyOn(Date, "now").mockReturnValue(Date.parse(date));
  onTestFinished(() => clock.mockRestore());
  await expect(peerOfCertificate(certificate, undefined)).rejects.toThrow(reason);
});
