// Remembers which groups share an uncommitted transaction, so that a commit is not divided between them.
import type { Dot, VersionVector } from "@coppice/crdt";
import type { GroupEngine } from "../core/group/engine.ts";
import type { CommitPipeline } from "../core/lifecycle/commit-pipeline.ts";

interface Tie {
  readonly ticket: number;
  readonly keys: readonly string[];
  /** Of a transaction of this server: its event in each of the groups. */
  readonly events?: readonly Dot[] | undefined;
}

export class Ties {
  readonly #pipeline: CommitPipeline;
  #ties: Tie[] = [];
  #open: GroupEngine[] = [];

  constructor(pipeline: CommitPipeline) {
    this.#pipeline = pipeline;
  }

  add(keys: readonly string[], events?: readonly Dot[]): void {
    this.#ties.push({ ticket: this.#pipeline.ticket(true), keys, events });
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
    this.#open = [];
  }
}

function nextEvent({ incarnation, vector }: GroupEngine): Dot {
  return { actor: incarnation.actor(vector), seq: incarnation.seq + 1 };
}
