// An image in a text. The text holds only a reference and the dimensions; the bytes are an attachment of the note.
import { Node, type NodeViewProps, NodeViewWrapper, ReactNodeViewRenderer } from "@tiptap/react";
import { isAttachmentRef } from "coppice/attachments";
import { type CSSProperties, useState } from "react";
import { Caption, Picture } from "./picture.tsx";

/** Parts of the largest size that fits the window. */
const SCALES = { Small: 0.4, Medium: 0.7, Large: 1 };

/** It passes through the clipboard as JSON. */
const attribute = (name: string) => ({
  default: null,
  parseHTML: (element: HTMLElement) => parseJson(element.dataset[name]),
  renderHTML: (attributes: Record<string, unknown>) => ({ [`data-${name}`]: JSON.stringify(attributes[name]) }),
});

export function imageNode(notePath: string) {
  return Node.create({
    name: "image",
    group: "inline",
    inline: true,
    atom: true,
    draggable: true,
    addAttributes: () => Object.fromEntries(["file", "width", "height", "scale"].map((it) => [it, attribute(it)])),
    // The image of another note is accepted only after its file has been copied.
    parseHTML: () => [{ tag: `img[data-note="${CSS.escape(notePath)}"]` }],
    renderHTML: ({ HTMLAttributes }) => ["img", { ...HTMLAttributes, "data-note": notePath }],
    addNodeView: () => ReactNodeViewRenderer(ImageView),
  });
}

export function parseJson(text: string = ""): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return null;
  }
}

const positive = (value: unknown): number | undefined => (typeof value === "number" && value > 0 ? value : undefined);

function ImageView({ node: { attrs }, editor, selected, getPos }: NodeViewProps) {
  // Any editor of the note can write anything into the attributes. Without dimensions, the file's own are used once it is here.
  const file: unknown = attrs["file"];
  const [loaded, setLoaded] = useState<HTMLImageElement>();
  const width = positive(attrs["width"]) ?? loaded?.naturalWidth ?? 400;
  const height = positive(attrs["height"]) ?? loaded?.naturalHeight ?? 300;
  const scale = Math.min(positive(attrs["scale"]) ?? 1, 1);
  const style = { "--width": `${width}px`, "--ratio": width / height, "--scale": scale } as CSSProperties;
  // Unlike `updateAttributes`, this step leaves the image selected.
  function resize(to: number): void {
    const at = getPos();
    if (at !== undefined) editor.view.dispatch(editor.state.tr.setNodeAttribute(at, "scale", to));
  }
  return (
    <NodeViewWrapper as="span" className="image" style={style} data-drag-handle>
      {isAttachmentRef(file) ? (
        <Picture key={file.id} file={file} onLoad={setLoaded} />
      ) : (
        <Caption icon="notice" label={file === null ? "This image could not be copied." : "This image is damaged."} />
      )}
      {selected && editor.isEditable && (
        <span className="sizes" role="group" aria-label="Size of the image">
          {Object.entries(SCALES).map(([label, value]) => (
            <button key={label} aria-pressed={value === scale} onClick={() => resize(value)}>
              {label}
            </button>
          ))}
        </span>
      )}
    </NodeViewWrapper>
  );
}
