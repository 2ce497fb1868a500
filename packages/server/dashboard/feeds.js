import { h } from "./dom.js";
import { count } from "./format.js";

const COLUMNS = ["Pending", "Failing", "Lag", "Delivered"];

/** The children of the card with the change feeds. */
export function feedList({ feeds }) {
  const rows = feeds.map(({ name, isActive, pending, failing, lagMs, delivered }) => {
    const backlog = [count(pending), count(failing), `${(lagMs / 1000).toFixed(1)} s`];
    return h(
      "tr",
      {},
      h("th", { scope: "row" }, isActive ? name : `${name} (not active here)`),
      ...[...backlog, count(delivered)].map((cell) => h("td", { class: "number" }, cell)),
    );
  });
  const head = h("tr", {}, h("th", {}, "Feed"), ...COLUMNS.map((name) => h("th", { class: "number" }, name)));
  return [
    h("h2", { id: "feeds" }, "Feeds"),
    h(
      "div",
      { class: "scroll", tabindex: "0", role: "region", "aria-label": "Progress of feeds" },
      h("table", {}, h("thead", {}, head), h("tbody", {}, ...rows)),
    ),
    ...feeds.flatMap(({ name, error }) =>
      error === undefined ? [] : h("p", { class: "note warning" }, `${name}: ${error}`),
    ),
  ];
}
