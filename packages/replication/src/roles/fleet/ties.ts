// Remembers which groups share an uncommitted transaction, so that a commit is not divided between them.
import type { Dot, VersionVector } from "@coppice/crdt";
import type { GroupEngine } from "../../core/group/engine.ts";
import type { Core } from "../../core/core.ts";
import type { CommitPipeline } from "../../core/lifecycle/commit-pipeline.ts";
import type { GroupRef } from "../../core/wire/messages.ts";
import type { Part } from "./parts.ts";

interface Tie {
  readonly ticket: number;
  readonly keys: readonly string[];
  /** Of a transaction of this server: its event in each of the groups. */
  readonly events?: readonly Dot[] | undefined;
}

/** What a deletion counts only with: the claim of its client, or the deletion of a root. */
export type Condition = { readonly node: string } | { readonly root: GroupRef; readonly wasStored: boolean };

export class Ties {
  readonly #pipeline: CommitPipeline;
  #ties: Tie[] = [];
  #open: GroupEngine[] = [];
  /** By the key of the deleted group. */
  readonly #conditions = new Map<string, { ticket: number; epoch: number; condition: Condition }[]>();
  #ended: { readonly ticket: number; readonly engine: GroupEngine }[] = [];

  constructor({ pipeline, extensions }: Core) {
    this.#pipeline = pipeline;
    extensions.push({ ended: (engine) => this.#ended.push({ ticket: pipeline.ticket(true), engine }) });
  }

  /** The states that uncommitted deletions have ended. Their last events are in no part, and count only with the deletion. */
  endedOf(key: string): GroupEngine[] {
    return this.#ended.flatMap(({ engine }) => (engine.key === key ? [engine] : []));
  }

  add(keys: readonly string[], events?: readonly Dot[]): void {
    this.#ties.push({ ticket: this.#pipeline.ticket(true), keys, events });
  }

  /** Call for a deletion that is made now, and {@link add} its key. */
  require({ key, epoch }: GroupRef, condition: Condition): void {
    const added = { ticket: this.#pipeline.ticket(true), epoch: epoch - (epoch % 2), condition };
    this.#conditions.set(key, [...(this.#conditions.get(key) ?? []), added]);
  }

  /** Those of a deletion in a part that the journal does not have yet. */
  conditionsOf({ key, epoch, followed }: Part): Condition[] {
    const all = this.#conditions.get(key) ?? [];
    return all.filter((each) => followed.epoch < each.epoch && each.epoch <= epoch).map(({ condition }) => condition);
  }

  /** This server begins a write. The events of one transaction are open at the same time. */
  writing(engine: GroupEngine): void {
    while (this.#open.at(-1)?.isMutating === false) this.#open.pop();
    const other = this.#open.at(-1);
    this.#open.push(engine);
    if (other !== undefined) this.add([other.key, engine.key], [nextEvent(other), nextEvent(engine)]);
  }

  /** Divides keys into the smallest sets that must each be in one append. */
  units(keys: ReadonlySet<string>): string[][] {
    const units = new Map([...keys].map((key) => [key, [key]]));
    for (const tie of this.#ties) {
      const joined = new Set(tie.keys.map((key) => units.get(key) ?? [key]));
      const [largest = [], ...others] = [...joined].sort((one, other) => other.length - one.length);
      for (const key of others.flat()) largest.push(key);
      for (const key of [...tie.keys, ...others.flat()]) units.set(key, largest);
    }
    return [...new Set(units.values())]
      .map((unit) => unit.filter((key) => keys.has(key)))
      .filter(({ length }) => length > 0);
  }

  has(key: string): boolean {
    return this.#ties.some(({ keys }) => keys.includes(key));
  }

  /** The groups with a part of an own transaction whose event in this group is not among those `kept`. */
  brokenBy(key: string, kept: VersionVector): string[] {
    return this.#ties.flatMap(({ keys, events }) => {
      const event = events?.[keys.indexOf(key)];
      return event === undefined || kept.covers(event.actor, event.seq) ? [] : keys.filter((other) => other !== key);
    });
  }

  /** The commit under way has ended. */
  committed(): void {
    const next = this.#pipeline.ticket(false);
    this.#ties = this.#ties.filter(({ ticket }) => ticket >= next);
    this.#ended = this.#ended.filter(({ ticket }) => ticket >= next);
    this.#open = [];
    for (const [key, all] of this.#conditions) {
      const open = all.filter(({ ticket }) => ticket >= next);
      if (open.length === 0) this.#conditions.delete(key);
      else this.#conditions.set(key, open);
    }
  }
}

function nextEvent({ incarnation, vector }: GroupEngine): Dot {
  return { actor: incarnation.actor(vector), seq: incarnation.seq + 1 };
}
