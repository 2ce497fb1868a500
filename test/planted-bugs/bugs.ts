// Faults to plant into the build, each with the run of the simulation or the test that must notice it.
import type { PlanOptions } from "../simulation/plan.ts";
import { ACCESS_BUGS } from "./access-bugs.ts";
import { FLEET_BUGS } from "./fleet-bugs.ts";
import { LIST_BUGS } from "./list-bugs.ts";
import { RECOVERY_BUGS } from "./recovery-bugs.ts";
import { SEALED_BUGS } from "./sealed-bugs.ts";

/** One small fault, put into the built code as it is loaded, and never into what ships. */
export interface PlantedBug {
  readonly name: string;
  /** Package and file under its `dist`. */
  readonly file: string;
  /** Stands exactly once in the file. */
  readonly find: string;
  readonly replace: string;
  /** A second change, in another file, that the fault needs. */
  readonly also?: PlantedBug;
  /** Runs in which it shows sooner than in any. */
  readonly options?: PlanOptions;
  /** The oracle that must notice it; by default any. */
  readonly oracle?: string;
  /** Whether the access worlds are to notice it. */
  readonly isOfAccess?: boolean;
  /** Whether their members have checks. */
  readonly hasChecks?: boolean;
  /** Whether the sealed worlds are to notice it. */
  readonly isOfSealed?: boolean;
  /** Whether the worlds of a fleet are to notice it. */
  readonly isOfFleet?: boolean;
  /** The test that must notice it, in place of a simulation. */
  readonly test?: NamedTest;
}

export interface NamedTest {
  /** From the root of the repository. */
  readonly file: string;
  /** The titles of its suites and its own, joined by spaces. */
  readonly name: string;
}

const core = (name: string, file: string, find: string, replace: string, options: PlanOptions = {}): PlantedBug => ({
  name,
  file: `replication/dist/core/${file}.js`,
  find,
  replace,
  options,
});
const replication = (
  name: string,
  file: string,
  find: string,
  replace: string,
  options: PlanOptions = {},
): PlantedBug => ({ name, file: `replication/dist/${file}.js`, find, replace, options });
const storage = (name: string, file: string, find: string, replace: string): PlantedBug => ({
  name,
  file: `storage/dist/${file}.js`,
  find,
  replace,
});
const crdt = (name: string, file: string, find: string, replace: string): PlantedBug => ({
  name,
  file: `crdt/dist/${file}.js`,
  find,
  replace,
});

/** Many reads, where members miss what others have. */
const READS: PlanOptions = { kinds: ["partition", "loss", "delay", "kill"], fixed: { sessions: 3 } };

/** The faults that the simulation must notice. */
export const PLANTED_BUGS: readonly PlantedBug[] = [
  // Sequence and causality
  core("dependencies are not checked", "group/causal-past", "if (index >= from && !this.covers(list))", "if (false)"),
  core("a gap in the sequence is ignored", "group/engine", "if (first < 0)", "if (first < -2)"),
  core(
    "events carry no dependencies",
    "group/causal-past",
    "dependencies.push({ actor: other, seq: this.known(other) });",
    ";",
  ),
  core(
    "joined states forget their frontier",
    "group/causal-past",
    "const union = new Set();",
    "const union = { add() {} };",
  ),
  core(
    "a stored frontier is empty",
    "group/group-state",
    "frontier: this.past.frontier,\n            time",
    "frontier: [],\n            time",
    { kinds: ["restart", "loss", "partition"] },
  ),
  core("observed times do not move the clock", "group/engine", "this.clock.observe(time);", ";"),
  core("the time of a joined state is not observed", "group/engine", "this.observeState(theirs.time);", ";"),
  crdt("the clock may stand still", "clock", "physical : this.#last + 1", "physical : this.#last"),
  crdt("an actor is the same after a restart", "actor", "bytes.set(incarnation, 8);", ";"),
  core(
    "a reloaded group begins its sequence anew",
    "group/incarnation",
    "this.#seq = seq;\n            this.#publishedSeq",
    "this.#seq = 0;\n            this.#publishedSeq",
    { size: "large", fixed: { idleGraceMs: 10, watches: false } },
  ),
  // Digests and anti-entropy
  core(
    "the digest leaves out sequence numbers",
    "group/digest",
    "mix(hash[0], seq), mix(hash[1], Math.imul(seq, 0x9e3779b1))",
    "hash[0], hash[1]",
  ),
  core(
    "what a peer lacks is not sent",
    "sync/responder",
    "for (const message of messages)",
    "for (const message of [])",
  ),
  core(
    "a later epoch in a vector is ignored",
    "sync/admission",
    "if (group.epoch < ref.epoch && !this.#core.enterEpoch(group, ref, theirs ?? announced(peer, ref)))",
    "if (theirs === undefined && group.epoch < ref.epoch && !this.#core.enterEpoch(group, ref, theirs ?? announced(peer, ref)))",
  ),
  core("the tail forgets its floor", "group/recent-runs", "if (!vector.includes(this.#floor))", "if (false)"),
  core(
    "a state join leaves the tail as it was",
    "group/engine",
    "this.recent.reset(this.past.vector);\n        this.snapshotRequired",
    "this.snapshotRequired",
  ),
  core(
    "a state is encoded for the wrong vector",
    "group/group-state",
    "this.type.encodeSince?.(this.state, vector)",
    "this.type.encodeSince?.(this.state, this.past.vector)",
  ),
  core("a part of a state is not asked for whole", "sync/anti-entropy", "needsWhole && !message.whole &&", "false &&", {
    hasOpaque: true,
    kinds: ["partition", "loss"],
    fixed: { tailBytesMax: 1 },
  }),
  core("a lost hello is not repeated", "core", "this.#protocol.greetAgain();", ";", {
    nodes: 2,
    kinds: ["loss", "reset", "storm"],
  }),
  core("intervals follow the wall clock", "steady-clock", "offset = last - now;", ";"),
  crdt(
    "a vector includes what is one event ahead",
    "vector",
    "if (this.get(other.#actors[at]) < other.#seqs[at])",
    "if (this.get(other.#actors[at]) + 1 < other.#seqs[at])",
  ),
  // Persist before publish
  core(
    "events are published before their commit",
    "lifecycle/commit-pipeline",
    "part.fresh = fresh;",
    "part.fresh = fresh; this.#environment.publish(group, fresh);",
  ),
  core(
    "answers do not wait for what is dirty",
    "lifecycle/commit-pipeline",
    "if (this.#dirty.has(group)) {",
    "if (false) {",
  ),
  core(
    "answers do not wait for the commit under way",
    "lifecycle/commit-pipeline",
    "if (part === undefined)",
    "if (true)",
  ),
  core(
    "events of a former epoch are published into the next",
    "lifecycle/commit-pipeline",
    "if (isCurrent && unpublished",
    "if (unpublished",
    { kinds: ["delete", "slow-disk"] },
  ),
  core(
    "nothing is synced",
    "lifecycle/commit-pipeline",
    "this.#contents.write(this.#inFlight, isSynced)",
    "this.#contents.write(this.#inFlight, false)",
  ),
  storage(
    "the store does not sync",
    "store/commit-batches",
    "const isSynced = accepted.some(({ sync }) => sync);",
    "const isSynced = false;",
  ),
  // Failures
  core(
    "after a failure the journal's end is guessed",
    "lifecycle/commit-pipeline",
    "engine.position = this.#isForgotten(group.key) ? 0 : position;",
    ";",
  ),
  core("after a failure no snapshot is taken", "lifecycle/commit-pipeline", "engine.snapshotRequired = true;", ";"),
  core("what failed is not put back", "lifecycle/commit-pipeline", "engine.putBack(fresh);", ";", {
    hasOpaque: true,
    kinds: ["write-error", "full-disk", "kill"],
  }),
  core("what a failed commit held is confirmed", "lifecycle/unstored-groups", "afterwards.length = 0;", ";", {
    kinds: ["write-error", "full-disk"],
  }),
  core("a joined state is not stored", "group/engine", "this.snapshotRequired = true;", ";"),
  core(
    "a group is unloaded before it is stored",
    "lifecycle/commit-pipeline",
    "if (this.#dirty.has(group) || this.#due.has(group) || this.failure !== undefined)",
    "return true; if (false)",
    { kinds: ["slow-disk"], fixed: { idleGraceMs: 10, watches: false } },
  ),
  core(
    "a throw leaves what it did",
    "events/undo-log",
    "undo(this.#slots[at + 1], this.#slots[at + 2], this.#slots[at + 3]);",
    ";",
  ),
  // Acknowledgements
  core(
    "a peer acknowledges what it has not applied",
    "sync/confirmations",
    "if (group.vector.get(run.actor) < run.lastSeq)",
    "if (false)",
  ),
  core(
    "one answer is enough for any number of replicas",
    "sync/acknowledgements",
    ".size >= waiting.replicas)",
    ".size >= 1)",
  ),
  core(
    "a durable answer does not wait for the sync",
    "sync/confirmations",
    "storing.pipeline.whenCommitted(storing.ticketOf(group, true), () => then(true), () => { });",
    "then(true);",
  ),
  // Few worlds show this one, so a search may not replace its recorded seed. `durable-acknowledgements.test.ts` needs no seed.
  core(
    "a failed sync counts for the next durable answer",
    "lifecycle/commit-pipeline",
    "engine.ticket >= this.#failingSince",
    "false",
  ),
  // Reads
  core(
    "a reader is told one event too early",
    "sync/catch-up",
    "group.vector.get(actor)) >= seq;",
    "group.vector.get(actor)) + 1 >= seq;",
    READS,
  ),
  core("one answer counts twice", "sync/member-reads", "question.replicas--;", "question.replicas -= 2;", READS),
  core(
    "a read does not wait for what the answers name",
    "sync/member-reads",
    "question.stops.push(this.#catchUp.reach(question.group, message, done, peer.id));",
    "done();",
    READS,
  ),
  core(
    "an answer names one of several writers",
    "sync/confirmations",
    "for (const actor of group.frontier)",
    "for (const actor of group.frontier.slice(0, 1))",
    READS,
  ),
  core(
    "a member answers before its journal is read",
    "sync/confirmations",
    "if (group.hasJournalTail) {",
    "if (false) {",
    {
      nodes: 2,
      kinds: ["kill", "slow-disk"],
      size: "large",
      hasDocuments: false,
      fixed: { sessions: 12, topology: "mesh" },
    },
  ),
  replication("who has no say counts", "replica/read-barrier", "among: new Set(others) }", "among: undefined }", {
    nodes: 2,
    kinds: ["join", "partition", "loss"],
    fixed: { sessions: 3, topology: "mesh" },
  }),
  replication(
    "a majority is one too few",
    "replica/read-barrier",
    "Math.floor(size / 2) + 1 - (size",
    "Math.floor(size / 2) - (size",
    READS,
  ),
  replication(
    "a merged token keeps the first writers",
    "replica/session-token",
    "known.vector.merge(point.vector);",
    ";",
    READS,
  ),
  replication("a read waits for ever", "waiting", "startTimer(timeoutMs,", "startTimer(2 ** 31,", READS),
  // The store
  storage(
    "replay begins one record late",
    "store/store-engine",
    "[{ log, first, last }]",
    "[{ log, first: first + 1, last }]",
  ),
  storage(
    "a snapshot's mark is one record late",
    "store/write-state",
    "seq: nextSeq, isApart",
    "seq: nextSeq + 1, isApart",
  ),
  storage(
    "a deletion is not kept",
    "store/commit-planner",
    "for (const group of commit.deletions)",
    "for (const group of [])",
  ),
  storage(
    "the mark of a clean stop stays",
    "store/journals/journal-tails",
    'ops.some(({ op }) => op === "append")',
    "false",
  ),
  {
    ...storage(
      "the mark of a clean stop is removed unsynced",
      "store/store-engine",
      "guarded.removes ? { ...options, sync: true } : options",
      "options",
    ),
    options: { kinds: ["restart"], cutsAfterRestart: true, size: "large", hasDocuments: false },
  },
  storage(
    "a stop is marked clean where a journal goes on",
    "store/journals/journal-tails",
    "const { areNone } = this;",
    "const areNone = true;",
  ),
  storage(
    "a synced write covers its own log only",
    "platform/level-logs/log-sync",
    "if (before === undefined || after === undefined || after <= before)",
    "if (false)",
  ),
  // Types
  crdt(
    "a removal spares the last increment",
    "kernel/removal",
    "cancelled: row.last, remover",
    "cancelled: row.last - 1, remover",
  ),
  crdt("the first write wins", "kernel/register", "return a.time > b.time;", "return a.time < b.time;"),
  ...LIST_BUGS,
  ...SEALED_BUGS,
  ...ACCESS_BUGS,
  ...FLEET_BUGS,
  ...RECOVERY_BUGS,
];
