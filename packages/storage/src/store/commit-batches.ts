// Joins the commits of concurrent callers into one write.
import { throwIfAborted } from "../error.ts";
import type { MaybeLater, PackedCommit } from "./pack-commit.ts";

export interface PackingCommit {
  readonly packing: MaybeLater<PackedCommit>;
  readonly sync: boolean;
  readonly signal: AbortSignal | undefined;
}

/** The commit that kept a batch from being written. */
export interface Refusal {
  readonly index: number;
  readonly error: unknown;
}

type WriteBatch = (commits: readonly PackedCommit[], sync: boolean) => Promise<Refusal | undefined>;

/**
 * Writes commits as one batch, or one by one where that is too large. One that is refused takes no other with it. Returns an
 * error for each that was refused.
 */
export async function writeTogether(commits: readonly PackingCommit[], write: WriteBatch): Promise<readonly unknown[]> {
  const refusals: unknown[] = commits.map(() => undefined);
  const accepted: { readonly at: number; readonly packed: PackedCommit; readonly sync: boolean }[] = [];
  for (const [at, { packing, sync, signal }] of commits.entries()) {
    try {
      throwIfAborted(signal);
      accepted.push({ at, packed: packing instanceof Promise ? await packing : packing, sync });
    } catch (error) {
      refusals[at] = error;
    }
  }
  try {
    for (;;) {
      const batch = accepted.map(({ packed }) => packed);
      const isSynced = accepted.some(({ sync }) => sync);
      const refusal = await write(batch, isSynced);
      if (refusal === undefined) return refusals;
      for (const { at } of accepted.splice(refusal.index, 1)) refusals[at] = refusal.error;
    }
  } catch (error) {
    // The backend does not take so much at once.
    if (!(error instanceof TypeError) || commits.length === 1) throw error;
    for (const [at, commit] of commits.entries())
      refusals[at] ??= (await writeTogether([commit], write).catch((failure: unknown) => [failure]))[0];
    return refusals;
  }
}
