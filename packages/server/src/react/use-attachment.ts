// Shows an attachment in a component. It imports only types of attachments, so a page without them does not grow.
import { checkNames } from "@coppice/storage/basics";
import { useEffect, useMemo, useState } from "react";
import type { AttachmentRef, Attachments, TransferOptions } from "../attachments/index.ts";

/** The result of {@link useAttachment}. */
export interface AttachmentState {
  /** An object URL, once all of the file has arrived. */
  readonly url: string | undefined;
  /** The part of the file that has been read, from 0 to 1. */
  readonly progress: number;
  /** Why the file cannot be read. A file that has not arrived yet is no error. */
  readonly error: Error | undefined;
}

/** Options of {@link useAttachment}. */
export interface UseAttachmentOptions {
  /** Whether to keep the file on this device for offline use. Default false. */
  readonly keep?: boolean;
}

const WAITING: AttachmentState = { url: undefined, progress: 0, error: undefined };

/**
 * Reads a file, and returns an object URL for it (*preview*). The URL is revoked on unmount, and when the reference names another
 * file. Nothing is read on the server, or while an argument is undefined.
 */
export function useAttachment(
  files: Pick<Attachments, "blob" | "keep"> | undefined,
  ref: AttachmentRef | null | undefined,
  options: UseAttachmentOptions = {},
): AttachmentState {
  checkNames("useAttachment", options, { keep: true });
  const { keep = false } = options;
  // By value, because each change of a row brings an equal reference.
  const request = useMemo(() => ({}), [files, ref?.id, ref?.hash, ref?.size, ref?.type, !ref, keep]);
  const [shown, setShown] = useState<{ readonly request: object; readonly state: AttachmentState }>();
  useEffect(() => {
    if (files === undefined || !ref) return undefined;
    const life = new AbortController();
    const { signal } = life;
    const show = (state: Partial<AttachmentState>): void => {
      if (!signal.aborted) setShown({ request, state: { ...WAITING, ...state } });
    };
    const tracked: TransferOptions = {
      signal,
      onProgress: ({ doneBytes, totalBytes }) => show({ progress: doneBytes / totalBytes }),
    };
    let url: string | undefined;
    const load = async (): Promise<void> => {
      if (keep) await files.keep(ref, tracked);
      const blob = await files.blob(ref, keep ? { signal } : tracked);
      if (!signal.aborted) show({ url: (url = URL.createObjectURL(blob)), progress: 1 });
    };
    load().catch((error: unknown) => show({ error: error as Error }));
    return () => {
      life.abort();
      // A hidden <Activity> keeps its state, and must not show the revoked URL when it becomes visible.
      setShown(undefined);
      if (url !== undefined) URL.revokeObjectURL(url);
    };
  }, [request]);
  return shown?.request === request ? shown.state : WAITING;
}
