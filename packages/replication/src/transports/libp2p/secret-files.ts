// Secrets in files, for a relay, which has no storage.
import { join } from "node:path";
import { readPrivate, writePrivate } from "@coppice/storage/private-file";
import { ReplicationError } from "../../error.ts";
import type { Secrets } from "./node.ts";

/** Each secret is the file `relay-NAME.key` in base 64. Without a directory, nothing is stored. */
export function secretsIn(directory: string | undefined): Secrets {
  if (directory === undefined) return { readSecret: async () => undefined, writeSecret: async () => undefined };
  const pathOf = (name: string): string => join(directory, `relay-${name}.key`);
  const fail = (cause: Error): never => {
    const message = `the relay cannot keep its key in ${directory} (${cause.message}); choose a directory that it may write to`;
    throw new ReplicationError("STORAGE_FAILED", message, { cause });
  };
  return {
    async readSecret(name) {
      const text = await readPrivate(pathOf(name)).catch(fail);
      return text === undefined ? undefined : Buffer.from(text, "base64");
    },
    writeSecret: (name, bytes) => writePrivate(pathOf(name), `${Buffer.from(bytes).toString("base64")}\n`).catch(fail),
  };
}
