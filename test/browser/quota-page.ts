// The node of docs/guides/browser.md with attachments, started on request. The server follows the `#`.
import { eraseClient } from "coppice";
import { attachmentTypes, openAttachments } from "coppice/attachments";
import { startPage } from "docs/guides/browser.md";

declare const location: { readonly hash: string };

function noise(bytes: number): Uint8Array<ArrayBuffer> {
  return Uint8Array.from({ length: bytes }, () => Math.random() * 256);
}

async function start(): Promise<void> {
  const node = await startPage([...attachmentTypes], location.hash.slice(1), "ann", "ann");
  const files = await openAttachments(node, ["photos", "ann"]);
  const put = (bytes: number) => files.put(new Blob([noise(bytes)]), { keep: true });
  Object.assign(globalThis, { node, files, put });
}

Object.assign(globalThis, { start, eraseClient });
