// An image in a text. The text holds only a reference; the bytes are an attachment of the note.
import { Node, type NodeViewProps, NodeViewWrapper, ReactNodeViewRenderer } from "@tiptap/react";
import { type AttachmentRef, type Attachments, isAttachmentRef } from "coppice/attachments";
import { useAttachment } from "coppice/react";
import { createContext, useContext, useEffect, useState } from "react";

export const IMAGE_MEGABYTES_MAX = 20;

/** The attachments of the open note. */
export const Files = createContext<Attachments | undefined>(undefined);

const PROBLEMS: Record<string, string> = {
  ATTACHMENT_TOO_LARGE: `is too large: the limit is ${IMAGE_MEGABYTES_MAX} MB`,
  WRITE_REFUSED: "was refused by the server, so others cannot see it",
  FORBIDDEN: "is not available: you lack the permission",
  GROUP_DELETED: "was deleted",
};

const WAITS: Record<string, string> = {
  offline: "Waiting for a connection",
  missing: "Waiting for its author to upload it",
};

export function explain(name: string, error: unknown): string {
  const { code = "", message } = error as Error & { code?: string };
  return `“${name}” ${PROBLEMS[code] ?? `failed: ${message}`}.`;
}

/** A reference is valid only below its note's prefix, so an image that is cut can be pasted only into the same note. */
export function imageNode(notePath: string) {
  return Node.create({
    name: "image",
    group: "inline",
    inline: true,
    atom: true,
    draggable: true,
    addAttributes: () => ({ file: { default: null, rendered: false, parseHTML: parseFile } }),
    parseHTML: () => [{ tag: `img[data-note="${CSS.escape(notePath)}"]` }],
    renderHTML: ({ node }) => ["img", { "data-note": notePath, "data-file": JSON.stringify(node.attrs["file"]) }],
    addNodeView: () => ReactNodeViewRenderer(ImageView),
  });
}

function parseFile(element: HTMLElement): unknown {
  try {
    return JSON.parse(element.dataset["file"] ?? "");
  } catch {
    return null;
  }
}

function ImageView({ node }: NodeViewProps) {
  // Any editor of the note can write anything into the attribute.
  const file: unknown = node.attrs["file"];
  return (
    <NodeViewWrapper as="span" className="image" data-drag-handle>
      {isAttachmentRef(file) ? <Picture key={file.id} file={file} /> : <Problem>This image is damaged.</Problem>}
    </NodeViewWrapper>
  );
}

function Picture({ file }: { file: AttachmentRef }) {
  const files = useContext(Files);
  const { status, url, progress, error } = useAttachment(files, file, { keep: true });
  const upload = useUpload(files, file);
  const problem = error ?? upload.error;
  return (
    <>
      {url !== undefined && <img src={url} alt={file.name} />}
      {problem !== undefined ? (
        <Problem>{explain(file.name, problem)}</Problem>
      ) : url === undefined ? (
        <Progress label={WAITS[status] ?? "Downloading"} value={progress} />
      ) : (
        upload.progress < 1 && <Progress label="Uploading" value={upload.progress} />
      )}
    </>
  );
}

/** Follows an upload, also one from before a reload. It ends at once if this device has nothing to send. */
function useUpload(files: Attachments | undefined, file: AttachmentRef) {
  const [upload, setUpload] = useState<{ progress: number; error?: unknown }>({ progress: 0 });
  useEffect(() => {
    const life = new AbortController();
    const show = (progress: number, error?: unknown) => life.signal.aborted || setUpload({ progress, error });
    files?.uploaded(file, { signal: life.signal, onProgress: (sent) => show(sent.doneBytes / sent.totalBytes) }).then(
      () => show(1),
      (error: unknown) => show(0, error),
    );
    return () => life.abort();
  }, [files, file.id]);
  return upload;
}

export function Progress({ label, value }: { label: string; value: number }) {
  return (
    <label className="progress">
      {label} <progress value={value} />
    </label>
  );
}

function Problem({ children }: { children: string }) {
  return (
    <span role="alert" className="banner error">
      {children}
    </span>
  );
}
