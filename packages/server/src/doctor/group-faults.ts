// Judges the groups that a node has failed to load, or has loaded only in part. No I/O.
import { counted } from "../amounts.ts";
import { GROUPS_MAX, type Result, error, warning } from "./finding.ts";

export interface FaultyGroup {
  readonly id: string;
  /** `unreadable`: until the next start. `unread`: the storage did not answer. `incomplete`: a part was lost. */
  readonly kind: "unreadable" | "unread" | "incomplete";
  readonly cause: string | undefined;
}

export type Remedies = Readonly<Record<FaultyGroup["kind"], string>>;

const FINDINGS = [
  ["unreadable", error, "cannot be loaded"],
  ["unread", error, "could not be read from the storage"],
  ["incomplete", warning, "lost data to damage, and no peer has supplied it yet"],
] as const;

/** One result for each kind of fault, with the cause of its first group. */
export function* groupFaults(faulty: readonly FaultyGroup[], remedies: Remedies): Generator<Result> {
  for (const [kind, resultOf, problem] of FINDINGS) {
    const found = faulty.filter((group) => group.kind === kind);
    const [first] = found;
    if (first === undefined) continue;
    const message = `${counted(found.length, "group")} ${problem}${first.cause === undefined ? "" : `: ${first.cause}`}`;
    yield { ...resultOf(message, remedies[kind]), groups: found.slice(0, GROUPS_MAX).map(({ id }) => id) };
  }
}
