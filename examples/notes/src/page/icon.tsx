// The page's icons, as strokes on a grid of 20 by 20.
const PATHS = {
  bold: "M6 10h5a3 3 0 0 1 0 6H6V4h4a3 3 0 0 1 0 6",
  italic: "M9 4h6M5 16h6M12 4 8 16",
  heading: "M5 4v12M15 4v12M5 10h10",
  bulletList: "M8 5h9M8 10h9M8 15h9M3 5h1M3 10h1M3 15h1",
  blockquote: "M4 4v12M9 7h8M9 13h6",
  code: "m7 6-4 4 4 4M13 6l4 4-4 4",
  undo: "M7 4 3 8l4 4M3 8h10a4 4 0 0 1 0 8h-2",
  redo: "m13 4 4 4-4 4M17 8H7a4 4 0 0 0 0 8h2",
  image: "M3 4h14v12H3zM3 14l4.5-4.5L14 16M13 8h.1",
  camera: "M2.5 6.5H6L7.5 4h5L14 6.5h3.5V16h-15zM10 8.5a2.5 2.5 0 1 0 .01 0",
  trash: "M3 6h14M8 6V3h4v3M5 6l1 11h8l1-11",
  download: "M10 3v10M6 9l4 4 4-4M4 17h12",
  close: "m5 5 10 10M15 5 5 15",
  clock: "M10 2.5a7.5 7.5 0 1 0 .01 0M10 6v4l3 2",
  notice: "M10 2.5a7.5 7.5 0 1 0 .01 0M10 6v4.5M10 13.5v.1",
};

export type IconName = keyof typeof PATHS;

export function Icon({ name }: { name: IconName }) {
  return (
    <svg viewBox="0 0 20 20" aria-hidden>
      <path d={PATHS[name]} />
    </svg>
  );
}
