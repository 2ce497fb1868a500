// Lets the leader log in with another tab's credentials when its own do not count. They are kept in memory only.
import type { ServerLink } from "../../clients/protocol/link.ts";
import type { Lender } from "../../clients/protocol/own-credentials.ts";
import { nameOf } from "../../clients/protocol/writes/storage-user.ts";
import { openChannel } from "./browser.ts";

type Credentials = readonly string[];

interface Offer {
  readonly tab: number;
  readonly credentials: Credentials;
  /** The name of its user; see `storage-user.ts`. */
  readonly claim: string | undefined;
}

/** A new tab says `joined`. The leader says `wanted`, and each other tab answers with an offer. */
type Message = "joined" | "wanted" | Offer;

/** Answers the leader until the signal fires. `fetch` resolves to undefined if this tab has no answer. */
export function lendCredentials(
  name: string,
  user: string | undefined,
  signal: AbortSignal,
  fetch: () => Promise<Credentials | undefined>,
): void {
  const tab = Math.random();
  const offer = async (): Promise<void> => {
    const credentials = await fetch();
    if (credentials) post({ tab, credentials, claim: nameOf(user) });
  };
  const post = openChannel<Message, Message>(`${name} credentials`, signal, (message) => {
    if (message === "wanted") void offer();
  });
  post("joined");
}

/** The leader's side. It asks only as often as it fetches its own credentials, so bad offers cause no busy loop. */
export class LentCredentials implements Lender {
  readonly #link: ServerLink;
  readonly #ask: () => void;
  /** By tab, until the server rejects them. */
  readonly #offers = new Map<number, Offer>();
  /** The leader's own credentials while they do not count; empty if its function has failed. */
  #failed: Credentials | undefined;

  constructor(name: string, link: ServerLink, signal: AbortSignal) {
    this.#link = link;
    const post = openChannel<Message, Message>(`${name} credentials`, signal, (message) => {
      if (this.#failed === undefined || message === "wanted") return;
      if (message === "joined") this.#ask();
      else this.#take(message);
    });
    this.#ask = () => post("wanted");
  }

  substitute(own: Credentials | undefined): Credentials | undefined {
    if (own === undefined) this.#failed ??= [];
    else if (own.length === 0 || !isEqual(own, this.#failed)) {
      this.#offers.clear();
      return (this.#failed = undefined);
    }
    const next = this.#next();
    // An offer may expire too.
    if (next !== undefined || own === undefined) this.#ask();
    return next;
  }

  rejected(credentials: Credentials, areLent: boolean): void {
    for (const [tab, offer] of this.#offers) if (isEqual(offer.credentials, credentials)) this.#offers.delete(tab);
    if (areLent) return this.#borrow();
    // A leader without credentials has signed out, or gives way.
    if (credentials.length === 0) return;
    this.#failed = credentials;
    this.#ask();
  }

  #take(offer: Offer): void {
    const hadOffered = this.#offers.delete(offer.tab);
    if (offer.credentials.length === 0) return void (hadOffered && this.#link.credentials.renew());
    if (!isEqual(offer.credentials, this.#failed)) this.#offers.set(offer.tab, offer);
    this.#borrow();
  }

  #next(): Credentials | undefined {
    const { authors } = this.#link.writes;
    return [...this.#offers.values()].find(({ claim }) => authors.mayBorrow(claim))?.credentials;
  }

  #borrow(): void {
    const next = this.#next();
    if (next !== undefined) this.#link.credentials.borrow(next);
  }
}

function isEqual(a: Credentials, b: Credentials | undefined): boolean {
  return JSON.stringify(a) === JSON.stringify(b);
}
