import { ReplicationError } from "@coppice/replication";
import { backoffMs, pause } from "@coppice/storage/basics";

const RETRY_FIRST_MS = 500;
const RETRY_MAX_MS = 8000;

/** With `onForbidden`, repeats a forbidden `open`: a server reports new permissions only for open groups. */
export async function whenPermitted<Handle>(
  open: () => Promise<Handle>,
  onForbidden: (() => void) | undefined,
  signal: AbortSignal,
): Promise<Handle> {
  for (let retries = 0; ; retries++) {
    try {
      return await open();
    } catch (error) {
      if (!onForbidden || signal.aborted || !(error instanceof ReplicationError) || error.code !== "FORBIDDEN")
        throw error;
    }
    if (retries === 0) onForbidden();
    await pause(backoffMs(retries, RETRY_FIRST_MS, RETRY_MAX_MS), signal);
  }
}
