import { applyChanges } from "./apply-changes.js";
import { h, setText } from "./dom.js";
import { ago, bytes, count, ends, plain, span } from "./format.js";
import { historyCard } from "./history.js";
import { peerName } from "./members.js";
import { rowTable } from "./rows.js";
import { readValue, valueText } from "./values.js";

const VALUE_LENGTH_MAX = 200_000;
const ACTORS_MAX = 100;
/** A group may change many times a second. */
const PAUSE_MS = 100;
const PAUSE_MS_MAX = 2000;
const PAUSE_FACTOR = 10;

/** Returns a function that calls `act` at once, or once more after a pause that grows with the time that `act` took. */
function paced(act) {
  let isBusy = false;
  let isDue = false;
  return async () => {
    isDue = true;
    if (isBusy) return;
    isBusy = true;
    try {
      while (isDue) {
        isDue = false;
        const start = performance.now();
        await act();
        const pauseMs = Math.max(PAUSE_MS, PAUSE_FACTOR * (performance.now() - start));
        await new Promise((resolve) => setTimeout(resolve, Math.min(pauseMs, PAUSE_MS_MAX)));
      }
    } finally {
      isBusy = false;
    }
  };
}

export function groupPage(app, id) {
  const path = `v1/groups/${encodeURIComponent(id)}`;
  const live = h("p", { class: "state", role: "status" });
  const value = valueView(id);
  const facts = h("dl", { class: "facts" });
  const vector = h("div", {});
  const members = h("div", {});
  const history = historyCard(id, watchAgain);
  const element = h(
    "div",
    { class: "page" },
    h("p", { class: "crumbs" }, h("a", { href: "#/" }, "← All groups")),
    h("div", { class: "title" }, h("h1", {}, plain(id)), live),
    h(
      "div",
      { class: "details" },
      h("section", { class: "card", "aria-labelledby": "value" }, h("h2", { id: "value" }, "Value"), value.element),
      h(
        "div",
        { class: "side" },
        h("section", { class: "card", "aria-labelledby": "facts" }, h("h2", { id: "facts" }, "State"), facts),
        h(
          "section",
          { class: "card with-peers", "aria-labelledby": "members" },
          h("h2", { id: "members" }, "Members"),
          members,
        ),
        h("details", { class: "card" }, h("summary", {}, "Version vector"), vector),
      ),
    ),
  );
  const cards = element.querySelector(".details");
  // Until there is something to show in them: the group may not exist.
  cards.hidden = true;
  const setLive = (kind, text) => {
    live.dataset.kind = kind;
    setText(live, text);
  };
  let stream;
  let isClosed = false;

  const loadSoon = paced(load);

  async function load() {
    if (isClosed) return;
    try {
      const details = await app.get(`v1/dashboard/groups/${encodeURIComponent(id)}`);
      if (isClosed) return;
      cards.hidden = false;
      showHistory();
      stream ??= watchValue(
        path,
        (known) => value.show(known, details.group.type),
        setLive,
        () => void loadSoon(),
      );
      value.setCounters(details.counters ?? []);
      showFacts(facts, details);
      vector.replaceChildren(vectorTable(details.vector));
      members.replaceChildren(memberList(details.members, app.overview));
    } catch (error) {
      setLive("bad", error.message);
      if (error.code === "GROUP_DELETED") showHistory();
    }
  }

  function showHistory() {
    if (app.overview?.hasHistory !== true || element.contains(history.element)) return;
    element.append(history.element);
    history.open();
  }

  /** The watch has ended if the group was deleted. */
  function watchAgain() {
    stream?.close();
    stream = undefined;
    void loadSoon();
  }

  void loadSoon();
  return {
    element,
    update: () => void loadSoon(),
    close: () => {
      isClosed = true;
      stream?.close();
    },
  };
}

/** A table's rows as a table, and any other value as JSON. */
function valueView(id) {
  const json = h("pre", { class: "json", tabindex: "0", "aria-label": "Value" });
  const rows = rowTable(id);
  const element = h("div", {}, json);
  return {
    element,
    setCounters: rows.setCounters,
    show(value, type) {
      const shown = type === "rowmap" && rows.show(value) ? rows.element : json;
      if (element.firstChild !== shown) element.replaceChildren(shown);
      if (shown !== json) return;
      setText(json, pretty(value));
      json.classList.toggle("figure", typeof value === "number" || typeof value === "boolean");
    },
  };
}

/** Shows the value, now and after each change. Returns an object with `close`. */
function watchValue(path, show, setLive, onChange) {
  let stream;
  let value;
  let changes = [];
  let events = 0;
  const draw = paced(() => {
    value = applyChanges(value, changes, readValue);
    changes = [];
    show(value);
    onChange();
  });
  const setGood = () =>
    setLive("good", events <= 1 ? "Live" : `Live · ${count(events - 1)} ${events === 2 ? "change" : "changes"}`);
  const receive = ({ type, data }) => {
    const body = JSON.parse(data);
    if (type === "value") changes = [{ path: [], value: body.value }];
    else for (const change of body.changes) changes.push(change);
    events++;
    setGood();
    void draw();
  };
  const end = (kind, text) => {
    stream.close();
    setLive(kind, text);
  };
  const open = (query) => {
    stream?.close();
    stream = new EventSource(`${path}/watch${query}`);
    stream.addEventListener("value", receive);
    stream.addEventListener("change", receive);
    // Only a plain watch has a value for a group that was never written.
    stream.addEventListener("ready", () => (events === 0 ? open("") : setGood()));
    stream.addEventListener("deleted", () => end("warn", "Deleted"));
    stream.addEventListener("error", ({ data }) =>
      data === undefined ? setLive("lost", "Not live") : end("bad", JSON.parse(data).detail),
    );
  };
  open("?splices=true");
  return { close: () => stream.close() };
}

function pretty(value) {
  const text = valueText(value, "") ?? "nothing";
  return text.length <= VALUE_LENGTH_MAX ? text : `${text.slice(0, VALUE_LENGTH_MAX)}\n… and more`;
}

function showFacts(list, { group, lagEvents, lagMs, stuck, paused, bytesIn, bytesOut, comparedAt }) {
  const troubles = [group.degraded && "degraded", stuck && "stuck", paused && "paused at a limit"].filter(Boolean);
  const rows = [
    ["Type", group.type],
    ["Phase", [group.phase, ...troubles].join(", ")],
    ["Domain", group.domain === "" ? "default" : group.domain],
    ["Epoch", String(group.epoch)],
    ["Events", count(group.events)],
    ["Snapshot", group.snapshotAt === null ? "none yet" : `${bytes(group.snapshotBytes)}, ${ago(group.snapshotAt)}`],
    ["Journal", bytes(group.journalBytes)],
    ["Waiting", bytes(group.pendingBytes)],
    ["Behind peers", lagEvents === 0 ? "no" : `${count(lagEvents)} events, ${span(lagMs / 1000)}`, "with-peers"],
    ["Last equal to a peer", ago(comparedAt), "with-peers"],
    ["Traffic", `${bytes(bytesIn)} in, ${bytes(bytesOut)} out`],
    ["Digest", h("code", {}, group.digest)],
  ];
  list.replaceChildren(
    ...rows.map(([name, value, style]) => h("div", { class: style }, h("dt", {}, name), h("dd", {}, value))),
  );
}

function vectorTable(vector) {
  if (vector.length === 0) return h("p", { class: "empty" }, "No events yet.");
  const top = vector[0].events;
  const rows = vector.slice(0, ACTORS_MAX).map(({ actor, events }) => {
    const bar = h("meter", { min: 0, max: Math.max(1, top), value: events, "aria-hidden": "true" });
    return h(
      "tr",
      {},
      h("th", { scope: "row" }, h("code", { title: actor }, ends(actor, 10, 8))),
      h("td", { class: "bar-cell" }, bar),
      h("td", { class: "number" }, count(events)),
    );
  });
  const more =
    vector.length > ACTORS_MAX ? h("p", { class: "note" }, `and ${count(vector.length - ACTORS_MAX)} more`) : null;
  return h("div", {}, h("table", { class: "plain" }, h("tbody", {}, ...rows)), more);
}

function memberList(members, overview) {
  const item = (peer) =>
    h(
      "li",
      { title: peer },
      peerName(peer, overview?.members ?? []),
      peer === overview?.peerId ? h("span", { class: "note" }, " this node") : null,
    );
  return h("ul", { class: "members" }, ...members.map(item));
}
