// SHA-256 of bytes that come in parts.
import { concatBytes, sha256 } from "./bytes.ts";

export interface Hash {
  update(bytes: Uint8Array): unknown;
  digest(): Uint8Array;
}

/** Uses the native SHA-256 where the runtime has it. This module must not import it, because pages can be members. */
export function createHash(): Hash {
  const native = globalThis.process?.getBuiltinModule?.("node:crypto");
  if (native !== undefined) return native.createHash("sha256");
  const parts: Uint8Array[] = [];
  return { update: (bytes) => parts.push(bytes), digest: () => sha256(concatBytes(...parts)) };
}
