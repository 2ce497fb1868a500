import type { Finding } from "../../harness/report.ts";

/** What a group may, must and must not contain. Every entry is written once. */
export class Expected {
  readonly tried: Set<string> = new Set();
  /** A server has confirmed these, so every later read must have them. */
  readonly acknowledged: Set<string> = new Set();
  /** A client or an editor has made these, and must deliver them in the end. */
  readonly promised: Set<string> = new Set();
  readonly erased: Set<string> = new Set();

  /** Judges the final entries of the group. */
  judge(entries: readonly string[]): Finding[] {
    const present = new Set(entries);
    const wanted = [...new Set([...this.acknowledged, ...this.promised])].filter((entry) => !this.erased.has(entry));
    const wrong = {
      LOST: wanted.filter((entry) => !present.has(entry)),
      DOUBLED: present.size === entries.length ? [] : entries.filter((entry, index) => entries.indexOf(entry) < index),
      INVENTED: entries.filter((entry) => !this.tried.has(entry)),
      REVIVED: entries.filter((entry) => this.erased.has(entry)),
    };
    return Object.entries(wrong)
      .filter(([, some]) => some.length > 0)
      .map(([kind, some]) => [kind, `${some.length} entries, such as ${some.slice(0, 5).join(", ")}`]);
  }
}

/** What the writers expect of all groups that hold entries. */
export class Expectations {
  readonly groups: Map<string, Expected> = new Map();
  #entries = 0;

  of(group: string): Expected {
    const expected = this.groups.get(group) ?? new Expected();
    this.groups.set(group, expected);
    return expected;
  }

  /** A new entry, which a writer is about to add to a group. */
  newEntry(group: string, writer: string): string {
    const entry = `${writer}${++this.#entries}`;
    this.of(group).tried.add(entry);
    return entry;
  }
}
