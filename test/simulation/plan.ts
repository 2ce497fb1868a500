import type { Limits } from "@coppice/replication";
import type { Durability } from "./process.ts";
import { Random } from "./random.ts";
import { DOCUMENTS } from "./subjects/documents.ts";
import { familyOf } from "./subjects/subjects.ts";

/** Kinds of faults, and what they do. */
export const FAULT_KINDS = [
  // The network, for a while.
  "loss",
  "duplication",
  "reordering",
  "delay",
  "slow-link",
  "clog",
  "partition",
  "one-way",
  "isolate",
  "reset",
  "storm",
  // Processes and their machines.
  "kill",
  "kill-silent",
  "power-cut",
  "power-cut-scattered",
  "restart",
  "stop",
  "join",
  "leave",
  // Disks.
  "rollback",
  "rollback-group",
  "wipe",
  "clone",
  "write-error",
  "sync-error",
  "full-disk",
  "slow-disk",
  "read-error",
  "rot",
  // Clocks.
  "clock-forward",
  "clock-back",
  "clock-jitter",
  // The life of groups.
  "delete",
  "register",
  "snapshot",
] as const;

/** `restore` is drawn apart from the others, so that recorded seeds keep their faults. */
export type FaultKind = (typeof FAULT_KINDS)[number] | "restore";

export interface Fault {
  readonly kind: FaultKind;
  readonly atMs: number;
  readonly forMs: number;
  /** Which machines it concerns, as numbers taken modulo how many there are. */
  readonly a: number;
  readonly b: number;
  /** How bad, from 0 to 1. */
  readonly amount: number;
}

export interface MachinePlan {
  readonly durability: Durability;
  readonly publishesAtOnce?: boolean;
  /** Names of types that it lacks at first. */
  readonly lacks: readonly string[];
  readonly skewMs: number;
  /** How fast its clock goes, in clock time for real time. */
  readonly clockRate: number;
  readonly snapshotIntervalMs: number | undefined;
  /** Whether it replicates only what its programs have open. */
  readonly selects?: boolean;
}

/** A whole run, as a seed draws it. */
export interface Plan {
  readonly seed: number;
  readonly machines: readonly MachinePlan[];
  readonly topology: "mesh" | "line" | "star" | "ring";
  /** Names of subjects; one group each. */
  readonly groups: readonly string[];
  readonly chaosMs: number;
  /** Pause between two bursts of writes on one machine, on average. */
  readonly writeEveryMs: number;
  readonly pendingBytesMax: number;
  readonly tailBytesMax: number;
  readonly queueBytesMax: number;
  readonly idleGraceMs: number;
  /** Whether programs subscribe to changes. */
  readonly watches: boolean;
  /** How many programs go from machine to machine, and read there what they have written or seen. */
  readonly sessions: number;
  /** Whether each process loads all that is stored once it has booted. */
  readonly recovers: boolean;
  readonly faults: readonly Fault[];
  /** Further limits. */
  readonly limits?: Partial<Limits>;
}

export interface PlanOptions {
  readonly nodes?: number | undefined;
  /** Only these kinds of faults. */
  readonly kinds?: readonly FaultKind[] | undefined;
  /** Fixed instead of drawn. */
  readonly fixed?:
    | Partial<Pick<Plan, "tailBytesMax" | "idleGraceMs" | "watches" | "topology" | "sessions">>
    | undefined;
  /** Whether all machines have the default durability, and publish after their commits. */
  readonly hasDefaults?: boolean | undefined;
  /** Whether machines lack the code of types. */
  readonly hasOpaque?: boolean | undefined;
  /** Whether a machine lacks the type of a group with a long journal. Drawn by default. */
  readonly hasLongJournal?: boolean | undefined;
  /** Whether a group is large enough to keep its journal at a checkpoint. Drawn by default, as documents are. */
  readonly hasLargeState?: boolean | undefined;
  /** Whether a power cut follows soon after each clean restart. Drawn by default. */
  readonly cutsAfterRestart?: boolean | undefined;
  /** Whether a machine replicates only what is open. Drawn by default. */
  readonly selects?: boolean | undefined;
  /** Most runs are small, for many of those find more than few large ones. Drawn by default. */
  readonly size?: "small" | "large" | undefined;
  /** Whether the groups are lists, and maps whose writers undo, instead of the other types. Default false. */
  readonly hasLists?: boolean | undefined;
  /** Whether some groups may be documents of Yjs and Automerge. Default true. */
  readonly hasDocuments?: boolean | undefined;
}

/** Which faults a run gets: all kinds, or a family of them. */
export const PROFILES: Readonly<Record<string, readonly FaultKind[]>> = {
  all: FAULT_KINDS,
  none: [],
  network: FAULT_KINDS.slice(0, FAULT_KINDS.indexOf("kill")),
  process: ["kill", "kill-silent", "power-cut", "power-cut-scattered", "restart", "stop", "join", "leave"],
  disk: [
    "kill",
    "power-cut",
    "rollback",
    "rollback-group",
    "wipe",
    "clone",
    "write-error",
    "sync-error",
    "full-disk",
    "slow-disk",
    "rot",
  ],
  clock: ["clock-forward", "clock-back", "clock-jitter", "partition", "kill"],
  life: ["delete", "register", "snapshot", "restart", "kill", "partition"],
  restore: ["restore", "restore", "restore", "delete", "snapshot", "restart", "kill", "partition", "delay", "clone"],
};

/** In how many runs programs carry tokens: what they read asks peers, and would hide that nobody else does. */
const SESSIONS_SHARE = 0.5;

/** In how many runs the last machine replicates only what is open. It is at an end of whatever topology: it relays nothing. */
const SELECTS_SHARE = 0.25;

/** In how many runs every start is followed by a recovery. */
const RECOVERS_SHARE = 0.3;

/** How many runs are small, and how long they are, for a large one's length. */
const SMALL_SHARE = 0.75;
const SMALL_PART = 0.3;
const SMALL_NODES_MAX = 3;
const SMALL_GROUPS_MAX = 2;

/** The shares of runs with two situations that independent draws would hardly ever produce. */
const LONG_JOURNAL_SHARE = 0.02;
const CUTS_AFTER_RESTART_SHARE = 0.2;

export const LONG_JOURNAL_NAME = "long-journal";
export const LARGE_STATE_NAME = "large-state";
const LARGE_STATE_SHARE = 0.1;
/** In how many runs with all kinds of faults an operator restores groups, too. */
const RESTORES_SHARE = 0.15;

/** Draws a run: each seed gets its own size, setup, and subset of faults (swarm testing). */
export function drawPlan(seed: number, options: PlanOptions = {}): Plan {
  const random = new Random(seed, "rare situations");
  const [drawsJournal, drawsCuts] = [random.chance(LONG_JOURNAL_SHARE), random.chance(CUTS_AFTER_RESTART_SHARE)];
  let plan = drawBasicPlan(seed, options);
  if (options.hasLongJournal ?? (drawsJournal && options.hasOpaque !== false)) plan = withLongJournal(plan);
  const drawsLarge = new Random(seed, "large state").chance(LARGE_STATE_SHARE) && options.hasDocuments !== false;
  if (options.hasLargeState ?? drawsLarge) plan = { ...plan, groups: [...plan.groups.slice(0, 1), LARGE_STATE_NAME] };
  const restores = new Random(seed, "restores");
  if (restores.chance(RESTORES_SHARE) && options.kinds === undefined) {
    const faults = [...plan.faults, ...drawFaults(restores, ["restore"], plan.chaosMs)];
    plan = { ...plan, faults: faults.sort((x, y) => x.atMs - y.atMs) };
  }
  const mayCut = (options.kinds ?? FAULT_KINDS).includes("power-cut-scattered");
  return (options.cutsAfterRestart ?? (drawsCuts && mayCut)) ? withCutsAfterRestarts(plan, random) : plan;
}

/** The first machine lacks the type, which is that of the subject `register`. */
function withLongJournal(plan: Plan): Plan {
  const machines = plan.machines.map((machine, index) => (index === 0 ? { ...machine, lacks: ["register"] } : machine));
  return { ...plan, machines, groups: [LONG_JOURNAL_NAME, ...plan.groups.slice(1)] };
}

/** The first writes after a clean stop remove its mark, and only a power cut before the next sync can undo that. */
function withCutsAfterRestarts(plan: Plan, random: Random): Plan {
  const faults = plan.faults.flatMap((fault): Fault[] => {
    if (fault.kind !== "restart") return [fault];
    const restart = { ...fault, forMs: Math.min(fault.forMs, 50) };
    const atMs = fault.atMs + restart.forMs + random.between(50, 400);
    return atMs < plan.chaosMs ? [restart, { ...restart, kind: "power-cut-scattered", atMs, amount: 0.5 }] : [fault];
  });
  return { ...plan, faults: faults.sort((x, y) => x.atMs - y.atMs) };
}

function drawBasicPlan(seed: number, options: PlanOptions): Plan {
  const random = new Random(seed, "plan");
  const nodes = options.nodes ?? 2 + random.int(4);
  const modes: readonly Durability[] = random.chance(0.4)
    ? [random.pick(["snapshot", "log", "sync"] as const)]
    : ["snapshot", "log", "sync"];
  const drawsOpaque = random.chance(0.25);
  const hasOpaque = options.hasOpaque ?? drawsOpaque;
  const names = familyOf(options.hasLists ?? false);
  const drawn = Array.from({ length: 1 + random.int(4) }, () => random.pick(names));
  // Streams of their own, so that what they decide shifts nothing else.
  const sizes = new Random(seed, "size");
  const isSmall = options.size === undefined ? sizes.chance(SMALL_SHARE) : options.size === "small";
  const clocks = new Random(seed, "clocks");
  const publishing = new Random(seed, "publishing");
  const steps = new Random(seed, "steps");
  const sessions = new Random(seed, "sessions");
  const groups = withDocuments(isSmall ? drawn.slice(0, SMALL_GROUPS_MAX) : drawn, seed, options.hasDocuments ?? true);
  const machine = (): MachinePlan => ({
    durability: random.pick(modes),
    publishesAtOnce: publishing.chance(0.2),
    lacks: hasOpaque && random.chance(0.5) ? [random.pick(names)] : [],
    skewMs: random.chance(0.3) ? random.between(-60_000, 60_000) : 0,
    clockRate: clocks.chance(0.2) ? clocks.between(0.8, 1.25) : 1,
    snapshotIntervalMs: random.chance(0.5) ? random.between(500, 4000) : undefined,
    ...(options.hasDefaults === true && DEFAULTS),
  });
  const isTight = random.chance(0.4);
  const chaosMs = random.between(1000, 5000) * (isSmall ? SMALL_PART : 1);
  const machines = Array.from({ length: isSmall && options.nodes === undefined ? smaller(nodes) : nodes }, machine);
  const selects = options.selects ?? new Random(seed, "selects").chance(SELECTS_SHARE);
  return {
    seed,
    machines: selects ? [...machines.slice(0, -1), ...machines.slice(-1).map(selecting)] : machines,
    topology: random.pick(["mesh", "mesh", "line", "star", "ring"] as const),
    groups,
    chaosMs,
    writeEveryMs: random.pick([40, 120, 400]),
    pendingBytesMax: isTight ? 200 + random.int(600) : 4 * 1024 * 1024,
    tailBytesMax: random.chance(0.4) ? 1 + random.int(1500) : 256 * 1024,
    queueBytesMax: random.chance(0.2) ? 500 + random.int(3000) : 8 * 1024 * 1024,
    idleGraceMs: random.chance(0.4) ? random.between(20, 600) : 60_000,
    watches: random.chance(0.5),
    sessions: sessions.chance(SESSIONS_SHARE) ? 1 + sessions.int(3) : 0,
    recovers: new Random(seed, "recovers").chance(RECOVERS_SHARE),
    // Small states then take the way of large ones.
    ...(steps.chance(0.3) && { limits: { stepBytesMax: 4 + steps.int(60) } }),
    faults: drawFaults(random, options.kinds ?? FAULT_KINDS, chaosMs),
    ...options.fixed,
  };
}

const DEFAULTS: Partial<MachinePlan> = { durability: "sync", publishesAtOnce: false };

/** Without a journal it would not know what it may let go. */
function selecting(machine: MachinePlan): MachinePlan {
  return { ...machine, selects: true, durability: machine.durability === "snapshot" ? "log" : machine.durability };
}

function smaller(nodes: number): number {
  return 2 + (nodes % (SMALL_NODES_MAX - 1));
}

/** In how many runs one of the groups is a document: libraries take longer than all the rest. */
const DOCUMENTS_SHARE = 0.06;

function withDocuments(groups: readonly string[], seed: number, hasDocuments: boolean): readonly string[] {
  const random = new Random(seed, "documents");
  if (!hasDocuments || !random.chance(DOCUMENTS_SHARE)) return groups;
  return [...groups.slice(1), random.pick([...DOCUMENTS.keys()])];
}

function drawFaults(random: Random, kinds: readonly FaultKind[], chaosMs: number): Fault[] {
  // Of all kinds a small part, so that rare combinations come about; of few kinds most.
  const chosen = kinds.filter(() => random.chance(kinds.length > 16 ? 0.35 : 0.75));
  if (chosen.length === 0) return [];
  const faults: Fault[] = [];
  for (let left = random.int(Math.ceil(chaosMs / 250)); left >= 0; left--) {
    faults.push({
      kind: random.pick(chosen),
      atMs: random.between(100, chaosMs),
      forMs: random.chance(0.5) ? random.between(5, 300) : random.between(100, 3000),
      a: random.int(60),
      b: random.int(60),
      amount: random.float(),
    });
  }
  return faults.sort((x, y) => x.atMs - y.atMs);
}
