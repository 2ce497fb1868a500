// Hands new keys to the paired devices, also to those that are offline. Each copy is encrypted for one device.
import { createPublicKey, generateKeyPairSync, privateDecrypt, publicEncrypt } from "node:crypto";
import { existsSync } from "node:fs";
import { readFile, rename, writeFile } from "node:fs/promises";
import { type Node, lwwMap } from "coppice";
import type { Pairing } from "coppice/libp2p";
import { type KeyRing, createKeyRing, sealed } from "coppice/sealed";

export const KEEPER = "keeper";
const OAEP = { oaepHash: "sha256" };

/** This key never leaves the device. An application would use the system's keychain. */
async function loadPrivateKey(path: string): Promise<string> {
  if (!existsSync(path)) {
    const { privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
    await writeFile(`${path}.new`, privateKey.export({ type: "pkcs8", format: "pem" }), { mode: 0o600, flush: true });
    await rename(`${path}.new`, path);
  }
  return await readFile(path, "utf8");
}

/**
 * The mailbox has each device's public key under `PEER`, and the list's keys for it under `PEER KEY-ID`. It is sealed with the
 * list's first key, which every device has, so the keeper cannot put in a public key of its own.
 */
export async function exchangeKeys(
  node: Node,
  devices: Pairing,
  ring: KeyRing,
  data: string,
  report: (error: unknown) => void,
): Promise<void> {
  const privateKey = await loadPrivateKey(`${data}/device.pem`);
  const first = createKeyRing();
  await first.add(...ring.export().slice(-1));
  const mailbox = await node.open(["todo", "keys"], sealed(lwwMap<string>(), first));

  const receive = async (): Promise<void> => {
    for (const [name, box] of Object.entries(mailbox.value())) {
      const [peer, keyId] = name.split(" ");
      if (peer !== node.id || keyId === undefined || ring.keys().some(({ id }) => id === keyId)) continue;
      await ring.add(privateDecrypt({ key: privateKey, ...OAEP }, Buffer.from(box, "base64")).toString());
    }
  };
  // A removal arrives before any later write, so a device that has the new key no longer lists the removed one.
  const send = async (peer: string): Promise<void> => {
    const [stored, texts] = [mailbox.value(), ring.export()];
    const key = stored[peer];
    const all = ring.keys().map(({ id }, index) => ({ name: `${peer} ${id}`, text: texts[index] ?? "" }));
    const missing = all.filter(({ name }) => stored[name] === undefined);
    if (key === undefined || missing.length === 0) return;
    await mailbox.mutate((map) => {
      for (const { name, text } of missing)
        map.set(name, publicEncrypt({ key, ...OAEP }, Buffer.from(text)).toString("base64"));
    });
    if (texts.length > 1) console.log(`Sent the new key to device ${peer.slice(-6)}.`);
  };
  const exchange = async (): Promise<unknown> => {
    const recipients = devices.list().filter(({ label }) => label !== KEEPER);
    return await Promise.all([receive(), ...recipients.map(({ peer }) => send(peer))]);
  };

  const publicKey = createPublicKey(privateKey).export({ type: "spki", format: "pem" }).toString();
  if (mailbox.value()[node.id] !== publicKey) await mailbox.mutate((map) => map.set(node.id, publicKey));
  for (const source of [mailbox, ring]) source.subscribe(() => void exchange().catch(report));
  await exchange().catch(report);
}
