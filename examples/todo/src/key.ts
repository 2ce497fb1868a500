// The keys of the list. A new device gets them beside the invite, in the code that a person copies.
import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import type { Node } from "coppice";
import { type KeyRing, createKeyRing } from "coppice/sealed";

export function withKeys(invite: string, ring: KeyRing): string {
  return [invite, ...ring.export()].join("+");
}

/** Only the invite goes to `join`, and so to other nodes. */
export function splitCode(code: string): { readonly invite: string; readonly keys: string[] } {
  const [invite = "", ...keys] = code.split("+");
  return { invite, keys };
}

export async function checkKeys(given: readonly string[]): Promise<void> {
  await createKeyRing()
    .add(...given)
    .catch((cause: unknown) =>
      Promise.reject(new Error("The end of this code is damaged. Copy all of it.", { cause })),
    );
}

/** Loads the stored keys and adds the given ones. The first device creates one. */
export async function loadKeys(ring: KeyRing, node: Node, data: string, given: readonly string[]): Promise<void> {
  await checkKeys(given);
  await ring.attach(node, { store: true });
  // Where this example kept its key in release 0.2.0.
  if (existsSync(`${data}/key`)) await ring.add(await readFile(`${data}/key`));
  const first = ring.export().at(-1);
  if (first !== undefined && given.length > 0 && !given.includes(first)) {
    throw new Error(`${data} has the key of another list. Choose an empty folder with --data.`);
  }
  if (given.length > 0) await ring.add(...given);
  else if (first === undefined) await ring.rotate();
}
