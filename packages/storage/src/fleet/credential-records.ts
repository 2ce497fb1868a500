// Lists the kept records of tokens or share links, and repeats the revocations that a failover or a restore has lost.
import { allKept } from "./pages.ts";
import type { KeptRecord, SharedJournal } from "./shared-journal.ts";

/** The oldest revocations are forgotten beyond this. */
const REVOKED_MAX = 10_000;

/** For a kind whose names are never used again after their removal. */
export class CredentialRecords {
  readonly #journal: SharedJournal;
  readonly #kind: string;
  readonly #isCredential: (name: string) => boolean;
  readonly #revoked = new Set<string>();
  #former: { readonly era: string | undefined; readonly names: ReadonlySet<string> } | undefined;
  #listing: Promise<unknown> = Promise.resolve();

  /** `isCredential` leaves out the names of other records of that kind. */
  constructor(journal: SharedJournal, kind: string, isCredential: (name: string) => boolean = () => true) {
    this.#isCredential = isCredential;
    this.#journal = journal;
    this.#kind = kind;
  }

  /** One at a time, because an older answer would look like a revocation of the newer records. */
  list(): Promise<KeptRecord[]> {
    const list = (): Promise<KeptRecord[]> => this.#list();
    return (this.#listing = this.#listing.then(list, list));
  }

  async #list(): Promise<KeptRecord[]> {
    const [journal, revoked] = [this.#journal, this.#revoked];
    const { era } = journal;
    const records = await allKept(journal, this.#kind);
    const names = new Set(records.map(({ name }) => name).filter(this.#isCredential));
    // A record that is missing in a new era was lost, not revoked, and another restore may bring it back.
    if (this.#former !== undefined && this.#former.era === era && journal.era === era)
      for (const name of this.#former.names) if (!names.has(name)) revoked.add(name);
    this.#former = { era, names };
    for (const name of revoked) {
      if (revoked.size <= REVOKED_MAX) break;
      revoked.delete(name);
    }
    for (const name of names) if (revoked.has(name)) await journal.removeKept(this.#kind, name, { announce: true });
    return records.filter(({ name }) => !revoked.has(name));
  }
}
