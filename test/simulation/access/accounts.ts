// The application of an access world: its database, its tokens, and what it has told each member of each link.
import { type Level, type User, allows } from "@coppice/replication";
import { type GroupId, encodeGroupId, encodeGroupPrefix } from "@coppice/storage";
import { RULED, type Stage } from "./stage.ts";

const RULED_PREFIX = encodeGroupPrefix(RULED);
const LEVELS: readonly Level[] = ["none", "none", "read", "read", "write", "write", "write", "delete", "delete"];
/** An answer still has effects for so long after the next one: it may be under way, or have overtaken that one. */
const ANSWER_LASTS_MS = 1000;
/** A node turns an answer that never comes into a failure, at this time limit. */
const LOST_MS = 1000;
export const RECHECK_MS = 1200;
/** No answer counts for longer: two periodic rechecks, each with a call of `identify` and of `decide` that may never answer. */
const ANSWER_AGE_MS_MAX = 2 * (RECHECK_MS + 2 * LOST_MS);
/** For so long every callback throws in an outage of the application. */
export const APPLICATION_OUTAGE_MS: number = ANSWER_AGE_MS_MAX + 2000;

/** A requested recheck. It is the first call of `identify` after the request, and then the first decision of each group. */
interface Request {
  readonly prefix: string;
  /** The last credential that was accepted before it. A later one is identified afresh anyway. */
  readonly token: string;
  /** The number of the last question before that call of `identify` succeeded. */
  identifiedAfter?: number;
  readonly decided: Set<string>;
}

/** The answers that a member has had about one link. The oracles go by these, never by what its core made of them. */
export class Answers {
  readonly tokens: Map<string, User & { readonly atMs: number }> = new Map();
  readonly decided: Map<string, { readonly level: Level; readonly question: number; readonly atMs: number }> =
    new Map();
  readonly requests: Request[] = [];

  get users(): string[] {
    return [...new Set(Array.from(this.tokens.values(), ({ id }) => id))];
  }

  /** An empty `user` stands for all. */
  requested(user: string, prefix: string): void {
    const [token, { id } = { id: "" }] = [...this.tokens].at(-1) ?? [];
    if (token !== undefined && (user === "" || id === user)) this.requests.push({ prefix, token, decided: new Set() });
  }

  permits(key: string, needed: Level, now: number): boolean {
    const isFresh = ({ atMs }: { readonly atMs: number }): boolean => now - atMs <= ANSWER_AGE_MS_MAX;
    const decision = this.decided.get(key);
    const decided = decision !== undefined && isFresh(decision) ? decision.level : "none";
    for (const user of this.tokens.values())
      if ((user.expiresAt ?? 0) > now && isFresh(user) && allows(ruleOf(user, key) ?? decided, needed)) return true;
    return false;
  }
}

export function ruleOf({ rules }: User, key: string): Level | undefined {
  return rules !== undefined && key.startsWith(RULED_PREFIX) ? "write" : undefined;
}

export class Accounts {
  readonly #stage: Stage;
  readonly #levels = new Map<string, Level>();
  readonly #tokens = new Map<string, User>();
  /** The newest token of each user. */
  readonly newest: Map<string, User> = new Map();
  /** Until when the answers about a user and a group were below write; infinite while they are. */
  readonly #belowWriteUntil = new Map<string, number>();
  /** Where nearly everybody may write, few lost writes have an excuse. */
  readonly #choices: readonly Level[];
  /** Until this time of the timeline every callback throws. */
  failsUntil = 0;
  #count = 0;

  constructor(stage: Stage) {
    this.#stage = stage;
    this.#choices = stage.fault("low levels") ? LEVELS : LEVELS.filter((level) => allows(level, "write"));
  }

  levelOf(user: string, key: string): Level {
    return this.#levels.get(user + key) ?? this.redraw(user, key);
  }

  redraw(user: string, key: string): Level {
    const level = this.#stage.random.pick(this.#choices);
    this.#stage.log?.(user, `has ${level} of ${key}`);
    this.#levels.set(user + key, level);
    return level;
  }

  /** Whether a member was given a level below write for the user at some time since `sinceMs`. */
  wasBelowWrite(user: string, key: string, sinceMs: number): boolean {
    return (this.#belowWriteUntil.get(user + key) ?? 0) >= sinceMs;
  }

  issue(id: string): string {
    const stage = this.#stage;
    const token = `${id}-${++this.#count}`;
    const expiresAt = stage.now() + (stage.fault("short credential", 0.6) ? 100 + stage.random.int(900) : 1e9);
    const user = { id, expiresAt, rules: stage.random.chance(0.6) ? { write: [RULED] } : undefined };
    this.newest.set(id, user);
    if (!stage.fault("refused credential", 0.1)) this.#tokens.set(token, user);
    return token;
  }

  revoke(id: string): void {
    for (const [token, user] of this.#tokens) if (user.id === id) this.#tokens.delete(token);
  }

  /** Reads the database now, and gives the answer later. `answers` travels in the claims, for `decide`. */
  identify(answers: Answers, token: string, give: (identity: User | "refused" | "unavailable") => void): void {
    const user = this.#tokens.get(token);
    const requests = answers.requests.filter((each) => each.token === token && each.identifiedAfter === undefined);
    this.#stage.log?.("identify", `${token}${requests.length > 0 ? ", as requested" : ""}`);
    this.#later((hasFailed) => {
      if (hasFailed && requests.length > 0) answers.tokens.delete(token);
      if (hasFailed) return give("unavailable");
      if (user === undefined || (user.expiresAt ?? 0) <= this.#stage.now()) {
        answers.tokens.delete(token);
        return give("refused");
      }
      if ([...answers.tokens.keys()].at(-1) === token)
        for (const request of requests) request.identifiedAfter = this.#count;
      answers.tokens.set(token, { ...user, atMs: this.#stage.now() });
      give({ ...user, claims: { answers } });
    });
  }

  decide(user: User, groups: readonly GroupId[], give: (levels: readonly Level[] | undefined) => void): void {
    const { decided, requests } = (user.claims as { answers: Answers }).answers;
    const question = ++this.#count;
    const isOdd = this.#stage.fault("differing decision", 0.05);
    const found = groups
      .map(encodeGroupId)
      .map((key) => ({ key, level: isOdd ? this.#stage.random.pick(this.#choices) : this.levelOf(user.id, key) }));
    this.#later((hasFailed) => {
      const atMs = this.#stage.now();
      this.#stage.log?.(
        "decide",
        `${question} ${hasFailed ? "fails" : "answers"} for ${user.id}: ${found.map(({ key }) => key).join(" ")}`,
      );
      for (const { prefix, identifiedAfter = Infinity, decided: done } of requests)
        for (const { key } of found) {
          if (question <= identifiedAfter || !key.startsWith(prefix) || done.has(key)) continue;
          if (hasFailed) decided.set(key, { level: "none", question: identifiedAfter, atMs });
          else done.add(key);
        }
      if (hasFailed) return give(undefined);
      for (const { key, level } of found) {
        if ((decided.get(key)?.question ?? 0) > question) continue;
        decided.set(key, { level, question, atMs });
        const until = Math.min(this.#belowWriteUntil.get(user.id + key) ?? 0, this.#stage.now() + ANSWER_LASTS_MS);
        this.#belowWriteUntil.set(user.id + key, allows(level, "write") ? until : Number.POSITIVE_INFINITY);
      }
      give(found.map(({ level }) => level));
    });
  }

  #later(answer: (hasFailed: boolean) => void): void {
    const stage = this.#stage;
    const isLost = stage.fault("missing answer", 0.03);
    const hasFailed = isLost || stage.timeline.now < this.failsUntil || stage.fault("failed answer", 0.1);
    const delayMs = isLost ? LOST_MS : stage.random.between(0, stage.fault("slow answer", 0.2) ? 500 : 5);
    stage.timeline.schedule(delayMs, () => answer(hasFailed));
  }
}
