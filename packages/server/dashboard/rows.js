import { h } from "./dom.js";
import { count, plain } from "./format.js";

const PAGE = 100;
const COLUMNS_MAX = 50;
const CELL_LENGTH_MAX = 500;

/** Shows the value of a table's group, a page at a time. */
export function rowTable() {
  const table = h("table", { class: "rows" });
  const summary = h("p", { class: "summary" });
  const previous = h("button", { type: "button", class: "quiet", onclick: () => turn(-PAGE) }, "← Previous");
  const next = h("button", { type: "button", class: "quiet", onclick: () => turn(PAGE) }, "Next →");
  const pager = h("div", { class: "pager" }, previous, next);
  const element = h(
    "div",
    {},
    h("div", { class: "scroll", tabindex: "0", role: "region", "aria-label": "Rows" }, table),
    h("div", { class: "bar" }, summary, pager),
  );
  let entries = [];
  let offset = 0;

  function turn(by) {
    offset = Math.max(0, offset + by);
    draw();
  }

  function draw() {
    if (offset >= entries.length) offset = 0;
    const page = entries.slice(offset, offset + PAGE);
    const all = [...new Set(page.flatMap(([, row]) => Object.keys(row)))];
    const fields = all.slice(0, COLUMNS_MAX);
    const head = h(
      "tr",
      {},
      ["Key", ...fields].map((name) => h("th", { scope: "col" }, cut(name))),
    );
    const rows = page.map(([key, row]) =>
      h(
        "tr",
        {},
        h("th", { scope: "row" }, h("code", {}, keyText(key))),
        fields.map((field) => cell(Object.hasOwn(row, field) ? row[field] : undefined)),
      ),
    );
    table.replaceChildren(h("thead", {}, head), h("tbody", {}, rows));
    const omitted = all.length > fields.length ? `, without ${count(all.length - fields.length)} further fields` : "";
    const range = `${count(offset + 1)}–${count(offset + page.length)} of ${count(entries.length)}${omitted}`;
    summary.textContent = entries.length === 0 ? "There are no rows." : range;
    pager.hidden = entries.length <= PAGE;
    previous.disabled = offset === 0;
    next.disabled = offset + PAGE >= entries.length;
  }

  return {
    element,
    /** False for a value that is not made of rows. */
    show(value) {
      if (!isRecord(value) || !Object.values(value).every(isRecord)) return false;
      // The texts of keys sort as the keys do.
      entries = Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1));
      draw();
      return true;
    },
  };
}

function isRecord(value) {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

function cell(value) {
  const text = cut(typeof value === "string" ? value : (JSON.stringify(value) ?? ""));
  return h("td", { title: text }, typeof value === "string" ? text : h("code", {}, text));
}

function cut(text) {
  return plain(text.length > CELL_LENGTH_MAX ? `${text.slice(0, CELL_LENGTH_MAX)}…` : text);
}

/**
 * A key as a program writes it. `ordered-text.ts` of the collections defines how it is stored. The last part is not escaped,
 * so without the table's definition a `\0` in it cannot be told from the end of a part.
 */
function keyText(stored) {
  const parts = stored.split("\0").map((part, index, all) => keyPart(part, index === all.length - 1));
  const texts = parts.map((part) => JSON.stringify(part));
  return cut(parts.length === 1 ? texts[0] : `[${texts.join(", ")}]`);
}

function keyPart(text, isLast) {
  if (text[0] === "\x05" && /^[0-o]{1,11}$/.test(text.slice(1))) {
    let digits = 0n;
    for (const digit of text.slice(1).padEnd(11, "0")) digits = (digits << 6n) | BigInt(digit.charCodeAt(0) - 0x30);
    const [ordered, bits] = [digits >> 2n, new DataView(new ArrayBuffer(8))];
    bits.setBigUint64(0, ordered >= 1n << 63n ? ordered - (1n << 63n) : BigInt.asUintN(64, ~ordered));
    return bits.getFloat64(0);
  }
  // oxlint-disable-next-line no-control-regex -- these are the escapes
  const whole = isLast ? text : text.replaceAll(/\x01[\x01\x02]/g, (pair) => (pair[1] === "\x01" ? "\0" : "\x01"));
  return whole.startsWith("\t") ? whole.slice(1) : whole;
}
