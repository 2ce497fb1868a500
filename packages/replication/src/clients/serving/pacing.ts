// Holds back the messages of a client that has to wait: for a rate limit, for its account's share of the time, for its turn in a
// fleet, for a review of its usage, or until a large write is built.
import { ACTOR_BYTES, type Actor, Reader, actorNode } from "@coppice/crdt";
import type { Group } from "../../core/directory/group.ts";
import { allows } from "../../core/levels.ts";
import type { CoreEnvironment } from "../../core/peers/core-environment.ts";
import type { Events, Message } from "../../core/wire/messages.ts";
import { type Client, type WaitingMessage, contentsOf, mayWrite } from "./client.ts";
import type { ClientLookups } from "./levels.ts";
import type { UserRate } from "./user-rates.ts";
import type { WriteGuard } from "./write-guard.ts";
import { userOf } from "./writes.ts";

/** The first stays locked until the last is. */
const TURN_GROUPS_MAX = 32;
/** While a client waits for its turn, its link is read up to these limits, so that later writes share the turn. */
const TURN_BYTES_MAX = 64 * 1024;
const TURN_MESSAGES_MAX = 256;
/** Below this rate, one new group or actor would hold up the client's other groups for seconds. */
const PACED_PER_MINUTE_MIN = 60;
/** How long writes are held for room among the waiting messages. A decision that never comes must not block the link. */
const ROOM_MS = 2000;
/** A paused transport may still deliver what it has read. */
const HELD_MAX = 100_000;

/** The large writes that are built ahead, and whether each is done. */
const built = /* @__PURE__ */ new WeakMap<Message, boolean>();

/** The messages for which the usage of their account is read again, and whether that is done. */
const reviewed = /* @__PURE__ */ new WeakMap<Message, boolean>();
/** Clients send these while their users do nothing. */
const ROUTINE: readonly Message["kind"][] = ["heartbeat", "sums", "ack"];

export interface PacingEnvironment {
  readonly guard: WriteGuard;
  readonly lookups: ClientLookups | undefined;
  readonly takeNewGroup: UserRate<number>;
  /** Counts an actor once, however often it is called. */
  mayAddActor(client: Client, actor: Actor, group: Group | undefined): boolean;
  pause(client: Client): void;
  /** Passes the held messages of a client to `admits` again, at once. */
  serve(client: Client): void;
}

/**
 * The link is paused meanwhile, so its flow control stops the sender and tells it when to continue. The messages keep their
 * order: to a client this is a slow network.
 */
export class Pacing {
  readonly #core: CoreEnvironment;
  readonly #environment: PacingEnvironment;
  readonly #held = new Map<Client, WaitingMessage[]>();
  /** The groups that each client may write now; empty while it waits for its turn. */
  readonly #turns = new WeakMap<Client, readonly string[]>();
  readonly #needsTurn = new WeakSet<Client>();
  /** How many more bytes may be held before the link is paused. Absent once it is. */
  readonly #room = new WeakMap<Client, number>();
  readonly #fullSince = new WeakMap<Client, number>();

  constructor(core: CoreEnvironment, environment: PacingEnvironment) {
    this.#core = core;
    this.#environment = environment;
  }

  get clients(): Iterable<Client> {
    return this.#held.keys();
  }

  holds(client: Client): boolean {
    return this.#held.has(client);
  }

  heldOf(client: Client): readonly WaitingMessage[] {
    return this.#held.get(client) ?? [];
  }

  /** Whether a message may be handled now. If not, it is held. */
  admits(client: Client, message: Message, bytes: number): boolean {
    const held = this.#held.get(client);
    if (held === undefined && !this.#mustWait(client, message, bytes)) {
      const user = client.login.rights[0]?.user;
      if (user !== undefined && !ROUTINE.includes(message.kind)) this.#environment.guard.budgets?.request(user);
      return true;
    }
    if (held === undefined) {
      this.#held.set(client, [{ message, bytes }]);
      this.#room.set(client, this.#needsTurn.has(client) ? TURN_BYTES_MAX : 0);
    } else if (held.length < HELD_MAX) held.push({ message, bytes });
    else client.dropped++;
    this.#useRoom(client, Math.max(bytes, TURN_BYTES_MAX / TURN_MESSAGES_MAX));
    return false;
  }

  #useRoom(client: Client, bytes: number): void {
    const room = this.#room.get(client);
    if (room === undefined) return;
    if (room > bytes) return void this.#room.set(client, room - bytes);
    this.#room.delete(client);
    this.#environment.pause(client);
  }

  take(client: Client): readonly WaitingMessage[] {
    const held = this.heldOf(client);
    this.#held.delete(client);
    return held;
  }

  /** See `Client.dropWaitingWrites`. */
  dropWrites(client: Client): void {
    const held = this.#held.get(client);
    if (held === undefined) return;
    const kept = held.filter(({ message }) => !mayWrite(message));
    client.dropped += held.length - kept.length;
    this.#held.set(client, kept);
  }

  #mustWait(client: Client, message: Message, bytes: number): boolean {
    const user = client.login.rights[0]?.user;
    if (user === undefined) return false;
    const { guard, lookups, takeNewGroup } = this.#environment;
    const { groups, limits } = this.#core;
    const now = this.#core.now();
    const isBuilt = built.get(message);
    if (isBuilt === false || !client.work.take(0, now)) return true;
    // A built write has been paid for, and cannot be kept.
    if (isBuilt === undefined && guard.budgets?.mustWait(user) === true) return true;
    if (!mayWrite(message)) return false;
    const hasEvents = message.kind === "events" || message.kind === "bundle";
    if (hasEvents && (!client.events.take(0, now) || this.#awaitsRoom(client, message, now))) return true;
    const keys = this.#written(client, message);
    const isPaced = limits.clientNewGroupsPerMinuteMax >= PACED_PER_MINUTE_MIN;
    const creates = (key: string): boolean => (groups.get(key)?.phase ?? "deleted") === "deleted";
    if (isPaced && keys.some(creates) && !takeNewGroup(client.login.rights, 0)) return true;
    if (hasEvents && limits.clientNewActorsPerMinuteMax >= PACED_PER_MINUTE_MIN) {
      const parts = message.kind === "bundle" ? message.parts : [message];
      if (parts.some((part) => awaitsActor(this.#environment, client, groups.get(part.group.key), part))) return true;
    }
    if (hasEvents && isBuilt === undefined && this.#awaitsReview(client, message, bytes, keys)) return true;
    const turn = this.#turns.get(client);
    if (lookups !== undefined && keys.some((key) => guard.covers(key) && turn?.includes(key) !== true)) {
      this.#needsTurn.add(client);
      return true;
    }
    if (isBuilt === undefined && message.kind === "events" && keys.length > 0) {
      const write = (): void => {
        built.set(message, true);
        this.#environment.serve(client);
      };
      if (guard.budgets?.buildsAhead(user, message, write) === true) {
        built.set(message, false);
        return true;
      }
    }
    for (const key of keys) guard.showAccepted(key, groups.get(key));
    return false;
  }

  #awaitsReview(client: Client, message: Message, bytes: number, keys: readonly string[]): boolean {
    if (reviewed.has(message)) return reviewed.get(message) === false;
    const { budgets } = this.#environment.guard;
    const reviews = keys
      .map((key) => budgets?.review(userOf(client, key), bytes, () => [key]))
      .filter((review) => review !== undefined);
    if (reviews.length === 0) return false;
    reviewed.set(message, false);
    void Promise.all(reviews).finally(() => {
      // One review serves all that have waited for it.
      for (const held of this.heldOf(client)) reviewed.set(held.message, true);
      this.#environment.serve(client);
    });
    return true;
  }

  #awaitsRoom(client: Client, message: Message, now: number): boolean {
    // A write to a forbidden group is refused at once, so it needs no room.
    if (!client.isWaitingFull || (message.kind === "events" && client.levels.get(message.group.key) === "none"))
      return false;
    const since = this.#fullSince.get(client) ?? now;
    this.#fullSince.set(client, since);
    return now - since < ROOM_MS;
  }

  /** The keys of the groups that a message would change. */
  #written(client: Client, message: Message): string[] {
    const mayChange = (key: string): boolean => allows(client.levels.get(key) ?? "none", "write");
    if (message.kind === "bundle")
      return contentsOf(message)
        .map(({ group }) => group.key)
        .filter(mayChange);
    if (message.kind !== "events" && message.kind !== "vector" && message.kind !== "short") return [];
    const { key, epoch } = message.group;
    const changes = message.kind === "events" || epoch > (this.#core.groups.get(key)?.epoch ?? 1);
    return changes && mayChange(key) ? [key] : [];
  }

  /** Call after the messages of a frame, so that one turn serves them all. */
  served(client: Client): void {
    if (!client.isWaitingFull) this.#fullSince.delete(client);
    if (this.#turns.has(client) || !this.#needsTurn.delete(client)) return;
    const { guard, lookups } = this.#environment;
    const wanted = new Set<string>();
    for (const { message } of this.#held.get(client) ?? []) {
      if (wanted.size >= TURN_GROUPS_MAX) break;
      for (const key of this.#written(client, message)) if (guard.covers(key)) wanted.add(key);
    }
    if (wanted.size === 0) return;
    const keys = [...wanted];
    this.#turns.set(client, []);
    lookups?.inTurn(client, keys, () => {
      this.#needsTurn.delete(client);
      this.#turns.set(client, keys);
      this.#environment.serve(client);
      this.#turns.delete(client);
      this.served(client);
    });
  }
}

/** Whether a run is the first of its actor in the group, and the rates have no room for that yet. */
function awaitsActor(
  environment: PacingEnvironment,
  client: Client,
  group: Group | undefined,
  { run }: Events,
): boolean {
  if (new Reader(run, ACTOR_BYTES).uint() > 1) return false;
  const actor = new Reader(run).actor();
  if (group?.vector.covers(actor, 1) === true || actorNode(actor) !== client.node) return false;
  return !environment.mayAddActor(client, actor, group);
}
