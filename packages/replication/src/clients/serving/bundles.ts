// Applies the parts of a client's transactions together, or none of them.
import { type Dot, VersionVector, actorNode, malformed } from "@coppice/crdt";
import { decodeGroupKey } from "@coppice/storage";
import type { PeerId } from "../../transport.ts";
import type { Group } from "../../core/directory/group.ts";
import { Run } from "../../core/events/run.ts";
import type { GroupEngine } from "../../core/group/engine.ts";
import type { GroupTable } from "../../core/lifecycle/group-table.ts";
import type { CoreEnvironment } from "../../core/peers/core-environment.ts";
import type { AntiEntropy } from "../../core/sync/anti-entropy.ts";
import type { AwaitedRestores } from "../../core/sync/deletions/awaited-restores.ts";
import type { Bundle, Events, GroupRef } from "../../core/wire/messages.ts";
import type { RefusedEvent } from "./checks.ts";
import type { Client } from "./client.ts";
import type { WriteGuard } from "./write-guard.ts";
import { type ClientWrites, userOf } from "./writes.ts";

const CREDITS_MAX = 10_000;
/** The longest chain of parts that need each other. Each round judges all refused parts again. */
const PREVIEWS_MAX = 8;

export interface ClientBundlesEnvironment {
  readonly writes: ClientWrites;
  readonly guard: WriteGuard;
  readonly table: GroupTable;
  readonly antiEntropy: AntiEntropy;
  readonly restores: AwaitedRestores;
}

/** What a bundle has for one group. There are several runs only if transactions had to be merged. */
interface Share {
  readonly ref: GroupRef;
  readonly parts: { readonly message: Events; readonly run: Run }[];
  /** The runs that the group does not hold. */
  readonly fresh: Run[];
}

/**
 * All is judged before anything is applied, and all is applied in one call, so it goes into one commit. Only the parts at fault
 * are refused. The others are dropped, and the client sends them again or sets them aside.
 */
export class ClientBundles {
  readonly #core: CoreEnvironment;
  readonly #environment: ClientBundlesEnvironment;
  /** How many new groups each client has been granted and not created. So a bundle may have more than the rate allows at once. */
  readonly #credits = new Map<PeerId, number>();

  constructor(core: CoreEnvironment, environment: ClientBundlesEnvironment) {
    this.#core = core;
    this.#environment = environment;
  }

  /** Every part has passed the gate, so its group is loaded, deleted or unknown. Returns whether it was applied. Throws for a malformed bundle. */
  onBundle(client: Client, bundle: Bundle): boolean {
    const { groups, storage } = this.#core;
    const shares = this.#sharesOf(bundle);
    // Other clients would read what may never be stored.
    if (storage.failure !== undefined) return false;
    if (!all(shares, (share) => this.#fits(client, share))) return false;
    // The client sends it again, and sets all of it aside if the restore reaches another of its groups.
    if (this.#environment.restores.splits(shares.map(({ ref }) => ref.key))) return false;
    if (!this.#isWithinRates(client, shares)) return false;
    const created = this.#create(client, shares);
    const isAccepted =
      shares.every(({ ref }) => groups.get(ref.key)?.engine !== undefined) &&
      this.#fitsMemory(client, shares) &&
      this.#passesChecks(client, shares);
    if (!isAccepted) {
      for (const group of created) this.#environment.table.released(group);
      return false;
    }
    this.#setCredit(client, (this.#credits.get(client.id) ?? 0) - created.length);
    for (const { ref, parts } of shares) {
      const group = groups.get(ref.key) as Group;
      for (const { message, run } of parts)
        this.#environment.writes.apply(client, userOf(client, ref.key), group, message, run);
    }
    return true;
  }

  #sharesOf({ parts }: Bundle): Share[] {
    const shares = new Map<string, Share>();
    for (const message of parts) {
      const [ref, run] = [message.group, Run.decode(message.run)];
      const share = shares.get(ref.key) ?? { ref, parts: [], fresh: [] };
      if (share.ref.epoch !== ref.epoch || share.ref.type !== ref.type)
        throw malformed("a bundle names a group with two epochs or types");
      shares.set(ref.key, share);
      share.parts.push({ message, run });
      if (this.#core.groups.get(ref.key)?.vector.covers(run.actor, run.lastSeq) !== true) share.fresh.push(run);
    }
    return [...shares.values()];
  }

  /** Judges all that does not need the group's state. */
  #fits(client: Client, { ref, parts, fresh }: Share): boolean {
    const { writes, antiEntropy } = this.#environment;
    const known = this.#core.groups.get(ref.key);
    if (ref.epoch % 2 === 0 || parts.some(({ run }) => actorNode(run.actor) !== client.node)) return false;
    if (known !== undefined && known.epoch > ref.epoch) {
      antiEntropy.tell(client, known, "tell");
      return false;
    }
    const vector = known?.vector.clone() ?? new VersionVector();
    for (const run of fresh) {
      if (!run.canFollow(vector)) {
        if (known !== undefined) writes.lookAhead(client, known, ref, run);
        return false;
      }
      const next: Dot = { actor: run.actor, seq: vector.get(run.actor) + 1 };
      if (run.lastSeq < next.seq) throw malformed("a bundle has an event twice");
      const objection = writes.objection(known, ref, run);
      if (objection !== undefined) {
        writes.refuseEvent(client, ref, next, objection);
        return false;
      }
      vector.set(run.actor, run.lastSeq);
    }
    return true;
  }

  #isWithinRates(client: Client, shares: readonly Share[]): boolean {
    const runs = shares.flatMap(({ fresh }) => fresh);
    // The meters remember each actor that has passed, so every repetition gets further.
    const { writes } = this.#environment;
    const mayAdd = ({ ref, fresh }: Share): boolean =>
      fresh.every((run) => run.firstSeq > 1 || writes.mayAddActor(client, run.actor, this.#core.groups.get(ref.key)));
    if (!shares.every(mayAdd)) return false;
    client.events.charge(runs.reduce((sum, { count }) => sum + count, 0));
    return true;
  }

  /** Adds and loads the unknown groups, as far as the limits allow; returns them. */
  #create(client: Client, shares: readonly Share[]): Group[] {
    const unknown = shares.filter(({ ref }) => !this.#core.groups.has(ref.key));
    let credit = this.#credits.get(client.id) ?? 0;
    while (credit < unknown.length && this.#environment.writes.mayCreate(client, unknown[credit]?.ref)) credit++;
    this.#setCredit(client, credit);
    if (credit < unknown.length) return [];
    const created = unknown.flatMap(({ ref }) => this.#core.add(decodeGroupKey(ref.key), ref) ?? []);
    // Nothing is stored of a group or an epoch that has just begun, so it is loaded at once.
    for (const { ref } of shares) {
      const group = this.#core.groups.get(ref.key);
      if (group !== undefined) this.#core.load(group, () => {});
    }
    return created;
  }

  #setCredit({ id }: Client, credit: number): void {
    this.#credits.delete(id);
    if (credit > 0) this.#credits.set(id, credit);
    const [oldest] = this.#credits.keys();
    if (oldest !== undefined && this.#credits.size > CREDITS_MAX) this.#credits.delete(oldest);
  }

  #fitsMemory(client: Client, shares: readonly Share[]): boolean {
    const engineOf = ({ key }: GroupRef): GroupEngine => this.#core.groups.get(key)?.engine as GroupEngine;
    const runs = shares.flatMap(({ ref, fresh }) => fresh.map((run) => [engineOf(ref), run] as const));
    const objection = this.#environment.guard.budgets?.judgeTogether(runs);
    if (objection === undefined) return true;
    for (const { ref, fresh } of shares) {
      const actor = fresh[0]?.actor;
      const event = actor && { actor, seq: engineOf(ref).vector.get(actor) + 1 };
      if (event) this.#environment.writes.refuseEvent(client, ref, event, objection);
    }
    return false;
  }

  /** A comment may need the issue of its own transaction. So a refused part is judged again while the tables show those that have passed. */
  #passesChecks(client: Client, shares: readonly Share[]): boolean {
    const { writes, guard } = this.#environment;
    const groupOf = ({ ref }: Share): Group => this.#core.groups.get(ref.key) as Group;
    const refusals = new Map<Share, RefusedEvent>();
    const passes = (share: Share): boolean => {
      const [{ key, engine }, [run, ...later]] = [groupOf(share), share.fresh];
      const refused = run && engine && writes.checks.judge(client, userOf(client, key), engine, run, later);
      if (refused === undefined) refusals.delete(share);
      else refusals.set(share, refused);
      return refused === undefined;
    };
    const restores: (() => void)[] = [];
    try {
      for (let [round, passed] = [0, shares.filter(passes)]; round < PREVIEWS_MAX && refusals.size > 0; round++) {
        const shown = restores.length;
        for (const share of passed) guard.preview(groupOf(share).engine as GroupEngine, share.fresh, restores);
        if (restores.length === shown) break;
        passed = [...refusals.keys()].filter(passes);
      }
    } finally {
      for (const restore of restores.toReversed()) restore();
    }
    for (const [share, refused] of refusals)
      writes.refuseRun(client, groupOf(share), share.ref, share.fresh[0] as Run, refused);
    return refusals.size === 0;
  }
}

/** Unlike `every`, it tests all items, so that the client hears of all refusals at once. */
export function all<Item>(items: readonly Item[], test: (item: Item) => boolean): boolean {
  return items.filter(test).length === items.length;
}
