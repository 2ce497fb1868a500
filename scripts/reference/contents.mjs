// Adds a table of contents to each page, and points the links between entries at the anchors of their headings.
import { readFileSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/** Shorter pages need no table of contents. */
const ENTRIES_MIN = 6;

/** The headings of a page with their anchors. GitHub numbers equal ones in the order of the page, and TypeDoc does not. */
function headingsOf(markdown) {
  const counts = new Map();
  return [...markdown.replaceAll(/^```[^]*?^```/gm, "").matchAll(/^(#+) (.*)$/gm)].map(([, marks, title]) => {
    const slug = title
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N} _-]/gu, "")
      .replaceAll(" ", "-");
    const count = counts.get(slug) ?? 0;
    counts.set(slug, count + 1);
    const name = title.replaceAll(/^`abstract` |\(\)$|[\\~]/g, "");
    return { level: marks.length, name, anchor: count === 0 ? slug : `${slug}-${count}` };
  });
}

function contentsOf(headings) {
  if (headings.filter(({ level }) => level === 3).length < ENTRIES_MIN) return "";
  const sections = [];
  for (const { level, name, anchor } of headings) {
    if (level === 2) sections.push({ link: `[${name}](#${anchor})`, entries: [] });
    else if (level === 3) sections.at(-1).entries.push(`[\`${name}\`](#${anchor})`);
  }
  const rows = sections.map(({ link, entries }) => `| ${link} | ${entries.join(", ")} |\n`);
  return `| Section | Entries |\n| ------ | ------ |\n${rows.join("")}\n`;
}

/** Rewrites the pages in a directory. */
export function addContents(directory) {
  const pages = new Map(readdirSync(directory).map((file) => [file, readFileSync(join(directory, file), "utf8")]));
  const headings = new Map([...pages].map(([file, markdown]) => [file, headingsOf(markdown)]));
  for (const [file, markdown] of pages) {
    const linked = markdown.replaceAll(/\[`?(\w+)`?\]\(([\w.-]*)#[\w-]+\)/g, (link, name, target) => {
      const entry = headings.get(target || file)?.find((one) => one.level === 3 && one.name === name);
      return entry === undefined ? link : link.replace(/#.*/, `#${entry.anchor})`);
    });
    writeFileSync(
      join(directory, file),
      linked.replace(/^(?=## )/m, () => contentsOf(headings.get(file))),
    );
  }
}
