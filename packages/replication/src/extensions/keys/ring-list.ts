// Backends cannot list their secrets, so one secret names those of the key rings, for the tools that move a node.
import type { BaseGroupStorage } from "@coppice/storage";
import { bytesToUtf8, utf8ToBytes } from "../../basics/bytes.ts";
import { writeSecret } from "../../basics/secrets.ts";

const FILE = "rings";

/** The latest change of each list. The rings of a node are stored independently of each other. */
const changes = new WeakMap<object, Promise<void>>();

/** The names of the secrets that hold key rings. */
export async function ringSecrets(storage: Pick<BaseGroupStorage, "readSecret">): Promise<string[]> {
  return bytesToUtf8(await storage.readSecret(FILE))
    .split("\n")
    .filter(Boolean);
}

/** Call before that secret is written. */
export function listRing(storage: BaseGroupStorage, secret: string): Promise<void> {
  const add = async (): Promise<void> => {
    const listed = await ringSecrets(storage);
    if (!listed.includes(secret)) await writeSecret(storage, FILE, utf8ToBytes([...listed, secret].join("\n")));
  };
  const change = changes.get(storage)?.then(add, add) ?? add();
  changes.set(storage, change);
  return change;
}
