/**
 * A voucher proves a pairing to a member that was offline at the time. It is the text `PEER AT KEY SIGNATURE`: an admission,
 * the admitted device's public key as the `x.y` of its JWK, and the inviter's ECDSA P-256 signature of these three in hexadecimal.
 */
import { bytesToHex, hexToBytes, utf8ToBytes } from "../../../basics/bytes.ts";
import { type Entry, merge } from "./entry.ts";
import type { AdmissionRoll } from "./roll.ts";

const ALGORITHM = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };
/** The signatures that one stranger can have checked. */
const CHECKS_MAX = 64;

/** A private key as a JWK. */
export interface SigningKey {
  readonly x?: string;
  readonly y?: string;
}

/** Undefined on a page without Web Crypto, which pairs without vouchers. */
export async function createSigningKey(): Promise<SigningKey | undefined> {
  const { subtle } = crypto as Partial<typeof crypto>;
  return subtle?.exportKey("jwk", (await subtle.generateKey(ALGORITHM, true, ["sign", "verify"])).privateKey);
}

export function publicKeyOf(key: SigningKey | undefined): string | undefined {
  return key && `${key.x}.${key.y}`;
}

export async function signVoucher(signingKey: SigningKey, { peer, at, key }: Entry): Promise<string> {
  const text = `${peer} ${at} ${key}`;
  const imported = await crypto.subtle.importKey("jwk", signingKey, ALGORITHM, false, ["sign"]);
  const signature = await crypto.subtle.sign(ALGORITHM, imported, utf8ToBytes(text).slice());
  return `${text} ${bytesToHex(new Uint8Array(signature))}`;
}

async function isSigned(text: string, signature: string, key: string): Promise<boolean> {
  const [x = "", y = ""] = key.split(".");
  const imported = await crypto.subtle.importKey("jwk", { kty: "EC", crv: "P-256", x, y }, ALGORITHM, false, [
    "verify",
  ]);
  return crypto.subtle.verify(ALGORITHM, imported, hexToBytes(signature).slice(), utf8ToBytes(text).slice());
}

/**
 * Takes the roll of a stranger, and admits it, if that roll has a chain of vouchers from a member's current key to the
 * stranger. Each admission in the chain must overrule what is known, so a removed device can neither use nor sign one.
 */
export async function takeVouched(roll: AdmissionRoll, stranger: string, told: readonly Entry[]): Promise<void> {
  const shown = new Map(told.map((entry) => [entry.peer, entry]));
  const isCurrent = (entry: Entry): boolean => {
    const { peer, at, key } = entry;
    const known = roll.get(peer);
    // This device has no entry, and may have had another key.
    if (known === undefined) return peer !== roll.self;
    return !merge(known, entry).isRemoved && (at > known.at || (at === known.at && (known.key ?? key) === key));
  };
  const chains = roll.entries().map((root) => ({ root: root.peer, signer: root as Entry, before: [] as Entry[] }));
  const reached = new Set(roll.entries().map(({ peer, key }) => peer + key));
  let checks = 0;
  for (const { root, signer, before } of chains) {
    if (signer.isRemoved || signer.key === undefined) continue;
    for (const voucher of shown.get(signer.peer)?.vouchers ?? []) {
      const [peer = "", at, key, signature = ""] = voucher.split(" ");
      const { removals, lock, label = "", renames } = shown.get(peer) ?? {};
      const entry = {
        peer,
        at: Number(at),
        isRemoved: false,
        inviter: signer.peer,
        key,
        removals,
        lock,
        label,
        renames,
      };
      if (reached.has(peer + key) || !Number.isSafeInteger(entry.at) || entry.at < 1 || !isCurrent(entry)) continue;
      if (++checks > CHECKS_MAX) return;
      if (!(await isSigned(`${peer} ${at} ${key}`, signature, signer.key).catch(() => false))) continue;
      const chain = [...before, signer];
      // A removal may have arrived during the checks.
      if (peer === stranger && [...chain, entry].every(isCurrent)) {
        return roll.takeDecisions(root, [entry, ...told.filter((other) => other.peer !== peer)]);
      }
      reached.add(peer + key);
      chains.push({ root, signer: entry, before: chain });
    }
  }
}
