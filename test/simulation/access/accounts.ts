// The application of an access world: its database, its tokens, and what it has told each member of each link.
import { type Level, type User, allows } from "@coppice/replication";
import { type GroupId, encodeGroupId, encodeGroupPrefix } from "@coppice/storage";
import { RULED, type Stage } from "./stage.ts";

const RULED_PREFIX = encodeGroupPrefix(RULED);
const LEVELS: readonly Level[] = ["none", "none", "read", "read", "write", "write", "write", "delete", "delete"];
/** An answer still has effects for so long after the next one: it may be under way, or have overtaken that one. */
const ANSWER_LASTS_MS = 1000;

/** The answers that a member has had about one link. The oracles go by these, never by what its core made of them. */
export class Answers {
  readonly tokens: Map<string, User> = new Map();
  readonly decided: Map<string, { readonly level: Level; readonly question: number }> = new Map();

  permits(key: string, needed: Level, now: number): boolean {
    for (const user of this.tokens.values()) {
      if ((user.expiresAt ?? 0) > now && allows(ruleOf(user, key) ?? this.decided.get(key)?.level ?? "none", needed))
        return true;
    }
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
    this.#later((hasFailed) => {
      if (hasFailed) return give("unavailable");
      if (user === undefined || (user.expiresAt ?? 0) <= this.#stage.now()) {
        answers.tokens.delete(token);
        return give("refused");
      }
      answers.tokens.set(token, user);
      give({ ...user, claims: { answers } });
    });
  }

  decide(user: User, groups: readonly GroupId[], give: (levels: readonly Level[] | undefined) => void): void {
    const { decided } = (user.claims as { answers: Answers }).answers;
    const question = ++this.#count;
    const isOdd = this.#stage.fault("differing decision", 0.05);
    const found = groups
      .map(encodeGroupId)
      .map((key) => ({ key, level: isOdd ? this.#stage.random.pick(this.#choices) : this.levelOf(user.id, key) }));
    this.#later((hasFailed) => {
      if (hasFailed) return give(undefined);
      for (const { key, level } of found) {
        if ((decided.get(key)?.question ?? 0) > question) continue;
        decided.set(key, { level, question });
        const until = Math.min(this.#belowWriteUntil.get(user.id + key) ?? 0, this.#stage.now() + ANSWER_LASTS_MS);
        this.#belowWriteUntil.set(user.id + key, allows(level, "write") ? until : Number.POSITIVE_INFINITY);
      }
      give(found.map(({ level }) => level));
    });
  }

  #later(answer: (hasFailed: boolean) => void): void {
    const stage = this.#stage;
    // A node turns an answer that never comes into a failure, at its time limit.
    const isLost = stage.fault("missing answer", 0.03);
    const hasFailed = isLost || stage.fault("failed answer", 0.1);
    const delayMs = isLost ? 1000 : stage.random.between(0, stage.fault("slow answer", 0.2) ? 500 : 5);
    stage.timeline.schedule(delayMs, () => answer(hasFailed));
  }
}
