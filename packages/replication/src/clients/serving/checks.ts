// Takes the runs of clients through the `WriteGuard`.
import type { Actor, Dot } from "@coppice/crdt";
import type { Group } from "../../core/directory/group.ts";
import { type Run, RunWalk } from "../../core/events/run.ts";
import type { GroupEngine } from "../../core/group/engine.ts";
import type { Client } from "./client.ts";
import { isBuiltIn } from "./group-sizes.ts";
import type { User } from "../access/permissions/rules.ts";
import { ATTEMPTS_MAX, type Hearing, type Objection, type WriteGuard, type WrittenEvent } from "./write-guard.ts";

export interface RefusedEvent extends Dot, Objection {}

/** What has followed a client's refused event in its actor's sequence. */
interface Sequel {
  readonly engine: GroupEngine;
  readonly actor: Actor;
  lastSeq: number;
  /** Keys on which an unapplied event has had an effect that later events may rely on. */
  readonly unsettled: Set<string>;
}

/** Encoding this many bytes of a state counts as one message. */
const BYTES_PER_MESSAGE = 1024;
const FAILURES_MAX = 10_000;
const UNSETTLED_MAX = 10_000;
/** The look-ahead ends once it has encoded this many bytes for one run. */
const LOOK_AHEAD_BYTES_MAX = 16 * 1024 * 1024;

export class ClientChecks {
  readonly #guard: WriteGuard;
  /** For each client and group, the event for which a check has thrown last, and how often. Outlives the link. */
  readonly #failures = new Map<string, { readonly event: string; readonly count: number }>();
  /** One for each client, to bound the memory. */
  readonly #sequels = new WeakMap<Client, Sequel>();

  constructor(guard: WriteGuard) {
    this.#guard = guard;
  }

  /**
   * The first event of a run, or of the `later` ones that follow it, that must not be applied. With the cause `failed` the client
   * is to send it again.
   */
  judge(
    client: Client,
    user: User,
    engine: GroupEngine,
    run: Run,
    later: readonly Run[] = [],
  ): RefusedEvent | undefined {
    const guard = this.#guard;
    if (engine.vector.covers(run.actor, run.lastSeq)) return undefined;
    const total = later.reduce((sum, { bytes }) => sum + bytes.length, run.bytes.length);
    const charge = (bytes: number): void => client.work.charge(bytes / BYTES_PER_MESSAGE);
    const { sizes } = guard;
    let hasRoom = sizes.seemsToFit(engine, total);
    if (!hasRoom && !isBuiltIn(engine.type))
      hasRoom =
        sizes.hasRoom(engine, total, charge) || (later.length === 0 && sizes.fitsAsCheckpoint(engine, run, charge));
    const isTight = guard.budgets?.isTight(user, engine.key, total) === true;
    if (hasRoom && !isTight && !guard.covers(engine.key)) return undefined;
    const hearing = guard.hear(user, engine, !hasRoom, isTight, charge);
    let refused = this.#firstRefused(client, engine, hearing, run);
    for (const each of later) refused ??= this.#firstRefused(client, engine, hearing, each);
    return refused;
  }

  /** Returns a function that judges the events of a run one by one. The caller applies each before it passes the next. */
  inTurn(client: Client, user: User, engine: GroupEngine, run: Run): (single: Run) => RefusedEvent | undefined {
    const guard = this.#guard;
    const { length } = run.bytes;
    // The limits keep a sum of the events in a hearing, and would count an applied one twice.
    if (!guard.sizes.seemsToFit(engine, length) || guard.budgets?.isTight(user, engine.key, length) === true)
      return (single) => this.judge(client, user, engine, single);
    let hearing: Hearing | undefined;
    let version = -1;
    return (single) => {
      if (engine.vector.covers(single.actor, single.lastSeq)) return undefined;
      // Another version shows that more than the last event has changed the group, such as a subscriber's write.
      if (hearing === undefined || engine.version !== version) hearing = guard.hear(user, engine, false, false);
      version = engine.version + 1;
      return this.#firstRefused(client, engine, hearing, single);
    };
  }

  #firstRefused(client: Client, engine: GroupEngine, hearing: Hearing, run: Run): RefusedEvent | undefined {
    const first = Math.max(0, engine.vector.get(run.actor) + 1 - run.firstSeq);
    for (const walk = new RunWalk(run, first, run.count); walk.next();) {
      const objection = hearing.judge(eventAt(walk));
      if (objection === undefined) continue;
      const { actor, seq } = walk;
      const isFinal = objection.cause === "failed" && this.#isLastAttempt(client, engine, walk);
      const cause = isFinal ? "invalid" : objection.cause;
      if (cause === "invalid") this.#sequels.set(client, { engine, actor, lastSeq: seq - 1, unsettled: new Set() });
      return { ...objection, actor, seq, cause };
    }
    return undefined;
  }

  #isLastAttempt(client: Client, { key, epoch }: GroupEngine, { actor, seq }: Dot): boolean {
    const [name, event] = [client.id + key, `${epoch} ${actor} ${seq}`];
    const former = this.#failures.get(name);
    const count = former?.event === event ? former.count + 1 : 1;
    this.#failures.delete(name);
    this.#failures.set(name, { event, count });
    const [oldest] = this.#failures.keys();
    if (oldest !== undefined && this.#failures.size > FAILURES_MAX) this.#failures.delete(oldest);
    return count >= ATTEMPTS_MAX;
  }

  /**
   * Finds further refusals among the events that follow a refused one, none of which can be applied. The client then drops
   * them all in one rebase, instead of downloading the group once for each. Events that may depend on an unapplied one are
   * left to be judged when they are sent again.
   */
  lookAhead(client: Client, user: User, { engine }: Group, run: Run): RefusedEvent[] {
    const sequel = this.#sequels.get(client);
    if (sequel === undefined || sequel.engine !== engine || sequel.actor !== run.actor) return [];
    const { vector } = sequel.engine;
    const first = sequel.lastSeq + 1 - run.firstSeq;
    if (first < 0 || first >= run.count) return [];
    if (!run.dependencies.every(({ list }) => list.every(({ actor, seq }) => vector.covers(actor, seq)))) return [];
    client.events.charge(run.count - first);
    const refused: RefusedEvent[] = [];
    let encoded = 0;
    const charge = (bytes: number): void => {
      encoded += bytes;
      client.work.charge(bytes / BYTES_PER_MESSAGE);
    };
    for (const walk = new RunWalk(run, first, run.count); walk.next();) {
      const isFirst = walk.seq === vector.get(run.actor) + 1;
      const hearing = this.#guard.hear(user, sequel.engine, true, true, charge);
      const objection = hearing.judge(eventAt(walk), true);
      const keys = hearing.outcomes.flatMap((outcome) => outcome.keys);
      const mayChange = hearing.hasReadOthers
        ? sequel.unsettled.size > 0
        : keys.some((key) => sequel.unsettled.has(key));
      const isRefused = isFirst || (objection?.cause === "invalid" && !mayChange);
      if (isRefused && !isFirst && objection !== undefined)
        refused.push({ actor: run.actor, seq: walk.seq, ...objection });
      if (!isRefused || !hearing.outcomes.every(({ isAssignment }) => isAssignment))
        for (const key of keys) sequel.unsettled.add(key);
      sequel.lastSeq = walk.seq;
      // An accepted event may make room for the ones after it.
      if (
        (!isRefused && !this.#guard.sizes.hasRoom(sequel.engine, run.bytes.length)) ||
        sequel.unsettled.size > UNSETTLED_MAX ||
        encoded > LOOK_AHEAD_BYTES_MAX
      ) {
        this.#sequels.delete(client);
        break;
      }
    }
    return refused;
  }
}

function eventAt({ actor, seq, time, bytes, start, end }: RunWalk): WrittenEvent {
  return { actor, seq, time, delta: bytes.subarray(start, end) };
}
