import type { Introductions } from "../admission-types.ts";
import type { Entry } from "./entry.ts";
import { AdmissionRoll, remember } from "./roll.ts";

/** What is sent and received along with the roll: the members' reports. */
export interface Reporter {
  reports(): Uint8Array;
  hear(by: string, told: Introductions): void;
}

/** The roll of a daemon, which exchanges reports and may refuse introductions. Pages need neither. */
export class DaemonRoll extends AdmissionRoll {
  /** Introduced to a node that takes no introductions, and by whom. */
  readonly #unheeded = new Map<string, string>();
  #reporter: Reporter | undefined;
  /** What was reported while the node was starting: it is reported again only when it changes. */
  readonly #early = new Map<string, Introductions>();

  get takesIntroductions(): boolean {
    return this.trust.takesIntroductions ?? true;
  }

  /** Returns how to detach it. */
  attach(reporter: Reporter): () => void {
    this.#reporter = reporter;
    for (const [by, told] of this.#early) reporter.hear(by, told);
    this.#early.clear();
    return () => (this.#reporter = undefined);
  }

  override reports(): Uint8Array {
    return this.#reporter?.reports() ?? super.reports();
  }

  override introduce(by: string, told: Introductions): void {
    if (this.isBanned(by)) return;
    super.introduce(by, this.takesIntroductions ? told : { ...told, members: [] });
    if (this.#reporter === undefined) this.#early.set(by, told);
    else this.#reporter.hear(by, told);
  }

  override takeDecisions(by: string, roll: readonly Entry[]): void {
    if (this.takesIntroductions || this.isBanned(by)) return super.takeDecisions(by, roll);
    for (const { peer, isRemoved } of roll) if (!isRemoved) remember(this.#unheeded, peer, by);
    const bans = roll.filter(({ peer, isBanned }) => isBanned === true || this.isBanned(peer));
    super.takeDecisions(
      by,
      bans.map((entry) => (entry.isRemoved ? entry : { ...entry, isUnheeded: true })),
    );
  }

  override introducerOf(peer: string): string | undefined {
    return this.#unheeded.get(peer);
  }
}
