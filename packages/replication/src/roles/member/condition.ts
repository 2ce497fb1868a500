// What can be wrong with a node.
import type { PeerId } from "../../transport.ts";

/** The kinds of {@link Condition}. Later versions may add more. */
export type ConditionKind =
  | "cannot-store"
  | "clock-wrong"
  | "removed"
  | "copying"
  | "damaged"
  | "low-space"
  | "stuck"
  | "members-missing";

export const CONDITION_KINDS: readonly ConditionKind[] = [
  "cannot-store",
  "clock-wrong",
  "removed",
  "copying",
  "damaged",
  "low-space",
  "stuck",
  "members-missing",
];

/** Something that is wrong with a node; see `Node.conditions`. */
export interface Condition {
  /** What is wrong. Only `damaged` can occur more than once in a list. */
  readonly kind: ConditionKind;
  /**
   * Only for `damaged`. `lost`: writes or whole groups may be gone. `incomplete`: groups lack a part of their data.
   * `unreadable`: groups cannot be loaded. `unread`: the storage failed to read groups, and may succeed later.
   * `unfinished`: a restore or import has not finished.
   */
  readonly damage?: "lost" | "incomplete" | "unreadable" | "unread" | "unfinished";
  /** A description for people. Its wording may change. */
  readonly message: string;
  /** Whether requests should go to another node meanwhile. */
  readonly blocksReadiness: boolean;
  /** How many groups or members are concerned, if that is known. */
  readonly count?: number;
  /** The formatted ids of up to 1 000 of those groups. */
  readonly groups?: readonly string[];
  /** The missing members. */
  readonly peers?: readonly PeerId[];
}

export function causeOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  return error.cause instanceof Error ? error.cause.message : error.message;
}
