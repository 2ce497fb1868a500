// Finds what a group held at a time, and checks that against the other members where this one may lack events.
import { type Actor, type AnyCrdtType, VersionVector, builtinTypes, unixMs } from "@coppice/crdt";
import {
  type Archive,
  type GroupId,
  StorageError,
  decodeGroupKey,
  encodeGroupId,
  formatGroupId,
} from "@coppice/storage";
import { emptyMeta } from "../../../core/directory/group.ts";
import { ReplicationError } from "../../../error.ts";
import type { Driver } from "../../../node/driver.ts";
import type { Authors } from "./authors.ts";
import type { Call, Exchange, Topic } from "./exchange.ts";
import { PastState } from "./past-state.ts";
import { type Point, Timeline } from "./timeline.ts";

interface Question {
  readonly key: string;
  /** The life that is meant; 0 for any. */
  readonly epoch: number;
  readonly at: number;
}

interface Answer {
  readonly vector: Record<Actor, number>;
  readonly isInGap: boolean;
}

export interface PastEnvironment {
  readonly driver: Driver;
  readonly exchange: Exchange;
  readonly authors: Pick<Authors, "endedHere">;
  archiveOf(id: GroupId): Promise<Archive>;
  archives(): readonly Archive[];
}

export class Past {
  readonly #environment: PastEnvironment;
  readonly #topic: Topic<Question, Answer>;
  /** When the member has stored the end of each life, and whether it has ended that life itself. */
  readonly #ends: Topic<{ readonly key: string }, (readonly [epoch: number, end: number, isAuthor: boolean])[]>;
  /** The keys of the groups that may have been deleted since a time. */
  readonly #deleted: Topic<{ readonly selection: string; readonly from: number }, string[]>;

  constructor(environment: PastEnvironment) {
    this.#environment = environment;
    const answer = async ({ key, epoch, at }: Question): Promise<Answer | undefined> => {
      await environment.driver.committed();
      const timeline = await this.#own(decodeGroupKey(key));
      const point = await (epoch === 0 ? timeline.at(at) : timeline.inLife(epoch, at));
      return point && { vector: point.vector.toJSON(), isInGap: point.gap !== undefined };
    };
    this.#topic = environment.exchange.serve({ name: "point", answer });
    this.#ends = environment.exchange.serve({
      name: "ends",
      answer: async ({ key }) => {
        await environment.driver.committed();
        const [{ ends }, own] = await Promise.all([this.#own(decodeGroupKey(key)), environment.authors.endedHere(key)]);
        return [...ends].map(([epoch, end]) => [epoch, end, own.has(epoch)] as const);
      },
    });
    this.#deleted = environment.exchange.serve({
      name: "deleted",
      answer: async ({ selection, from }, peer) => {
        await environment.driver.committed();
        const keys = (await this.changedSince(selection, from)).map(({ id }) => encodeGroupId(id));
        const views = keys.flatMap((key) => environment.driver.core.groups.view(key) ?? []);
        return views.filter((group) => group.phase === "deleted" && peer.replicates(group)).map(({ key }) => key);
      },
    });
  }

  async #own(id: GroupId): Promise<Timeline> {
    const { chapters, epoch } = await (await this.#environment.archiveOf(id)).chapters(id);
    return new Timeline(chapters, epoch);
  }

  /** Call after the changes so far are committed. A deletion has its author's time, or else the earliest that a connected member knows. */
  async timeline(id: GroupId, call: Call): Promise<Timeline> {
    const [{ authors, exchange }, key] = [this.#environment, encodeGroupId(id)];
    const { chapters, epoch } = await (await this.#environment.archiveOf(id)).chapters(id);
    const own = new Timeline(chapters, epoch);
    if (own.ends.size === 0 || exchange.peers.length === 0) return own;
    const endedHere = await authors.endedHere(key);
    if ([...own.ends.keys()].every((each) => endedHere.has(each))) return own;
    const told = (await exchange.askAll(this.#ends, { key }, call)).flatMap(([, ends]) => ends);
    const ends = own.ends;
    for (const [life, stored] of ends) {
      const ofLife = endedHere.has(life) ? [] : told.filter(([each]) => each === life);
      const ofAuthors = ofLife.filter(([, , isAuthor]) => isAuthor).map(([, end]) => end);
      ends.set(life, Math.min(...(ofAuthors.length > 0 ? ofAuthors : [stored, ...ofLife.map(([, end]) => end)])));
    }
    return new Timeline(chapters, epoch, ends);
  }

  /** The groups of {@link changedSince}, and those whose deletion only another member can date, such as one before this member joined. */
  async toRevert(selection: string, from: number, call: Call): Promise<GroupId[]> {
    const { exchange, driver } = this.#environment;
    const asked = exchange.peers.map((peer) => exchange.ask(peer, this.#deleted, { selection, from }, call));
    const [own, ...others] = await Promise.all([this.changedSince(selection, from), ...asked]);
    const told = others.flatMap((keys) => keys ?? []).filter((key) => driver.core.groups.has(key));
    return [...new Set([...own.map(({ id }) => encodeGroupId(id)), ...told])].toSorted().map(decodeGroupKey);
  }

  /** The groups of a selection that may have changed since a time, in the order of their keys, each with a time not before its last change. */
  async changedSince(selection: string, fromMs: number): Promise<{ id: GroupId; latest: number }[]> {
    const { driver, archives } = this.#environment;
    const ends = await Promise.all(archives().map((archive) => archive.ends(selection)));
    const found: { id: GroupId; latest: number }[] = [];
    for (const group of driver.core.groups.viewsAfter(selection, "")) {
      const ended = Math.max(0, ...ends.map((each) => (each.get(group.key) ?? -1) + 1));
      const latest = group.hasJournalTail ? Infinity : Math.max(unixMs(group.meta().time), ended);
      if (latest > 0 && latest >= fromMs) found.push({ id: group.id, latest });
    }
    return found;
  }

  /** Rejects with `OUT_OF_REACH` unless the result is exact, as far as the connected members know. */
  async pointAt(id: GroupId, timeline: Timeline, at: number, call: Call): Promise<Point> {
    const fail = (reason: string): never => {
      const message = `group ${formatGroupId(id)} as of ${timeText(at)} is out of reach: ${reason}`;
      throw new ReplicationError("OUT_OF_REACH", message);
    };
    const point = await timeline.at(at).catch((error: unknown) => {
      if (!(error instanceof StorageError) || error.code !== "CORRUPT") throw error;
      return fail("that part of the history is damaged, or has just expired; try another member, or a backup");
    });
    if (point !== undefined && point.gap === undefined && !point.isDoubtful) return point;
    const question = { key: encodeGroupId(id), epoch: point?.isDeleted === false ? point.epoch : 0, at };
    const answers = (await this.#environment.exchange.askAll(this.#topic, question, call)).map(([peer, answer]) => ({
      member: peer.id,
      vector: new VersionVector(Object.entries(answer.vector) as [Actor, number][]),
      isInGap: answer.isInGap,
    }));
    const sure = answers.filter(({ isInGap }) => !isInGap);
    const ahead = [...sure, ...answers].find(({ vector }) => point !== undefined && !point.vector.includes(vector));
    const isConfirmed = point?.isDeleted === false && sure.some(({ vector }) => vector.equals(point.vector));
    if (point !== undefined && ahead === undefined && (point.gap === undefined || isConfirmed)) return point;
    const other = (ahead ?? sure[0])?.member;
    const remedy = other === undefined ? "use another member, or a backup" : `member ${other} has more, so ask there`;
    if (point === undefined) {
      const { since } = timeline;
      const start =
        since === Infinity ? "this member has no history of it" : `the history here begins at ${timeText(since)}`;
      return fail(other === undefined ? `${start}; unless it was erased, ${remedy}` : `${start}; ${remedy}`);
    }
    if (point.gap === undefined) return fail(`this member lacks some writes of that time; ${remedy}`);
    const nearest = point.gap.filter((time) => time > 0 && time < Infinity).map(timeText);
    const times = nearest.length === 0 ? "" : `, and the nearest times are ${nearest.join(" and ")}`;
    return fail(`the history here has a gap${times}; ${remedy}`);
  }

  /** The type that shows any group of a name. The node's own type of that name may be declared for another group. */
  typeOf(name: string): AnyCrdtType | undefined {
    return builtinTypes.find((type) => type.name === name) ?? this.#environment.driver.core.type(name);
  }

  emptyState(id: GroupId, epoch: number, name: string, type: AnyCrdtType | undefined): PastState {
    return new PastState(this.#environment.driver, emptyMeta(id, encodeGroupId(id), name, epoch), type);
  }

  stateOf(id: GroupId, point: Point, type: AnyCrdtType, signal: AbortSignal | undefined): Promise<PastState> {
    return this.emptyState(id, point.epoch, type.name, type).build(point.base, point.runs, signal);
  }
}

/** Whether the group had content at a point, even an emptied one. */
export function exists({ base, vector }: Point): boolean {
  return base !== undefined || vector.size > 0;
}

export function timeText(timeMs: number): string {
  return new Date(timeMs).toISOString();
}
