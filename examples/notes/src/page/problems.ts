// Errors in a user's words.
import { IMAGE_BYTES_MAX } from "./image-files.ts";

export const TOO_LARGE = `is too large: the limit is ${IMAGE_BYTES_MAX / 1e6} MB`;

const PROBLEMS: Record<string, string> = {
  ATTACHMENT_TOO_LARGE: TOO_LARGE,
  FULL: "does not fit: this device’s storage is full",
  FORBIDDEN: "is not available: you lack the permission",
  GROUP_DELETED: "was deleted",
};

/** A write that meets a full storage has that code in its cause. */
export function codeOf(error: unknown): string {
  const { code = "", cause } = Object(error) as { code?: string; cause?: { code?: string } };
  return cause?.code === "FULL" ? cause.code : code;
}

export const explain = (name: string, error: unknown): string =>
  `“${name}” ${PROBLEMS[codeOf(error)] ?? `failed: ${(error as Error).message}`}.`;
