// Faults in the rights of clients, which the access worlds must notice: each row of the gate left out, and more.
import type { PlantedBug } from "./bugs.ts";
import { REGRESSION_BUGS } from "./regression-bugs.ts";

const bug = (name: string, file: string, find: string, replace: string): PlantedBug => ({
  name: `access: ${name}`,
  file: `replication/dist/${file}.js`,
  find,
  replace,
  isOfAccess: true,
});

const LEVEL_CHECK = "if (!allows(level, needed))";
const unchecked = (kind: string): PlantedBug =>
  bug(
    `${kind} needs no right`,
    "serving/gate",
    LEVEL_CHECK,
    `if (message.kind !== "${kind}" && !allows(level, needed))`,
  );

/** Hands a kind of message to the handler of members. */
const passed = (kind: string, handler: string): PlantedBug =>
  bug(
    `${kind} passes as from a member`,
    "serving/gate",
    'case "sums":',
    `case "${kind}": return this.#environment.${handler}; case "sums":`,
  );

const noticedBy = (oracle: string, bugs: readonly PlantedBug[]): PlantedBug[] =>
  bugs.map((each) => ({ ...each, oracle }));

export const ACCESS_BUGS: readonly PlantedBug[] = [
  {
    ...bug(
      "a confirmation at the level none covers unnamed writes",
      "serving/gate",
      "seqUnder(copy, { actor, seq: 1 }) > 1",
      "false",
    ),
    test: {
      file: "packages/replication/src/client/hostile-clients.test.ts",
      name: "a confirmation at the level none covers no write that was not named",
    },
  },
  // The rows of the gate
  ...["events", "vector", "check", "point", "remind", "presence", "broadcast"].map(unchecked),
  passed("state", "antiEntropy.onState(client, message)"),
  passed("list", "antiEntropy.onList(client, message)"),
  passed("ack", "acknowledgements.onAck(client, message)"),
  passed("conflict", "admission.onConflict(client, message.group)"),
  ...["members", "recheck"].map((kind) => ({
    ...passed(kind, "members.take(client, message)"),
    also: bug(
      "the gate has the handlers of members",
      "core/member-protocol",
      "isKnownType:",
      "members: this, isKnownType:",
    ),
  })),
  bug(
    "a later epoch needs no right to delete",
    "serving/gate",
    'if (client.levels.get(key) === "delete")',
    "if (true)",
  ),
  bug("any epoch counts", "serving/writes", "const isFar = ", "const isFar = false && "),
  bug("any actor counts", "serving/writes", "actorNode(run.actor) !== client.node", "false"),
  bug("any time counts", "serving/writes", "run.timeOf(run.count - 1)", "0"),
  bug("any type counts", "serving/writes", "if (!this.#environment.isKnownType(ref.type))", "if (false)"),
  bug("a client names its origin", "serving/presence", "client.origin + suffix", "message.origin"),
  bug("sums and lists cover what is selected", "core/sync/sections", "peer.replicates(group)", "true"),
  bug("a prefix needs no rule", "serving/client", 'this.login.ruledLevelOf(key) !== "none"', "true"),
  // Rights over time
  bug("a level is cached for ever", "access/permissions/rights", "key.startsWith(prefix)", "false"),
  bug("a credential never ends", "serving/protocol", "client.login.expiresAt > this.#core.wallNow()", "true"),
  bug("a revoked credential counts", "access/permissions/rights", "this.isRevoked = true", "void 0"),
  bug("a queue outlives the right", "serving/levels", "client.discardQueue()", "false"),
  bug("a late reply is not checked", "serving/client", "if (this.replicates({ key }))", "if (true)"),
  // Own writes
  bug(
    "a join drops own events",
    "core/group/engine",
    "this.past.join(",
    "this.unacknowledged.acknowledge(this.vector); this.past.join(",
  ),
  bug("a snapshot drops own events", "core/lifecycle/commit-contents", "[...engine.unacknowledged.runs]", "[]"),
  bug(
    "refused writes are not kept",
    "client/protocol/writes/replacements",
    "{ state, rebase, movesAside,",
    "{ state, rebase, movesAside: false,",
  ),
  bug(
    "refused writes are not told",
    "client/protocol/writes/replacements",
    "this.#reportRefusal(situation, ruling, writes);",
    ";",
  ),
  ...noticedBy("delivery", [
    bug(
      "a batch above the size limit is not divided",
      "client/protocol/writes/uploads",
      "unacknowledged.divide(index, Math.min(",
      "unacknowledged.divide(index, Infinity, Math.min(",
    ),
    bug(
      "the times of a fast clock are not corrected",
      "client/protocol/writes/own-writes",
      "shift: this.#link.clock.shiftFor(",
      "unused: this.#link.clock.shiftFor(",
    ),
    bug(
      "writes that follow lost events are set aside",
      "client/rebase/rebase",
      "if (rebaser === undefined ||",
      "if (this.shift === undefined || rebaser === undefined ||",
    ),
    bug(
      "an increment that a member may hold is rebased",
      "client/rebase/rebase",
      "this.#request.isUnsent(event) ||",
      "true ||",
    ),
    bug(
      "a copy does not keep its id",
      "client/common/actor-numbering",
      "(first + NUMBERS - 1) % NUMBERS",
      "(first + NUMBERS / 4) % NUMBERS",
    ),
    bug(
      "retained runs are not sent again",
      "client/protocol/writes/retention",
      "lostRuns(named, confirmed, theirs)",
      "[]",
    ),
    bug(
      "retained runs are not stored",
      "client/protocol/writes/retained-runs",
      "encodeRuns(batch.fresh.splice(0))",
      "encodeRuns(batch.fresh.splice(0).slice(0, 0))",
    ),
    bug(
      "closed groups are not compared after a restore",
      "client/protocol/writes/retention",
      "this.#held.size < ",
      "false && this.#held.size < ",
    ),
    bug(
      "a write is in doubt with a sole server",
      "client/protocol/writes/sent-events",
      'dropper.features.has("sole")',
      "false",
    ),
    bug("one of two members is sole", "serving/protocol", "this.#effects.isSole?.() === true", "true"),
  ]),
  ...noticedBy("integrity", [
    bug(
      "a store learns its user only from the server",
      "client/protocol/link",
      "this.#client.claim?.(fetched)",
      "undefined",
    ),
  ]),
  ...noticedBy("confirmation", [
    bug("a failed commit is acknowledged", "core/lifecycle/unstored-groups", "afterwards.length = 0;", ";"),
    bug(
      "a member answers while its storage fails",
      "core/lifecycle/commit-pipeline",
      "this.withholds(group) ? undefined : prepare()()",
      "prepare()()",
    ),
    bug(
      "sums count events that are not stored",
      "core/lifecycle/unstored-groups",
      "this.#groups.update(group, addDigest(group.digest(), this.#salt));",
      ";",
    ),
    bug(
      "a write that the server has lost counts as saved",
      "client/protocol/link",
      "return this.writes.isLacking(group) ||",
      "return",
    ),
  ]),
  ...noticedBy("exception", [
    bug(
      "a long journal of an unknown type is snapshotted without end",
      "core/lifecycle/commit-contents",
      "isLong && !engine.hasUnknownType",
      "isLong",
    ),
  ]),
  ...[
    ...noticedBy("acceptance", [
      bug("the refused event of a run is applied", "serving/writes", "refused.seq - 1", "refused.seq"),
      bug("a check that throws accepts", "serving/write-guard", "return FAILED;", "return undefined;"),
    ]),
    ...noticedBy("delivery", [
      bug(
        "a refusal takes the later writes with it",
        "client/protocol/writes/own-writes",
        "invalid?.get(actor + seq)",
        "invalid?.get(actor + seq) ?? invalid?.get(actor + (seq - 1))",
      ),
    ]),
  ].map((each) => ({ ...each, hasChecks: true })),
  // Selections and bounds
  bug("a selection outlives its link", "serving/protocol", "this.#core.peers.selectors?.deselect(client);", ""),
  bug(
    "a tombstone is in a section",
    "core/directory/group-directory",
    "rows.has(row, DELETED) && !hasTombstones",
    "false",
  ),
  bug("any number of selections", "serving/levels", "this.#core.limits.clientSelectionsMax", "Infinity"),
  bug("any number of messages wait", "serving/client", "countMax = Math.max(", "countMax = Math.max(Infinity, "),
  ...REGRESSION_BUGS,
];
