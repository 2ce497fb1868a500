// The user of an honest client, who may change, and the oracle that a write is sent only under its own user's login.
import type { Message } from "@coppice/replication/testing";
import type { Accounts } from "./accounts.ts";
import type { Ledger, Write } from "./ledger.ts";
import type { Stage } from "./stage.ts";

/** The users who share a client. */
export function usersOf(client: string): readonly [string, string] {
  return [client, `${client}2`];
}

export class Login {
  /** The user for whom the application fetches credentials. */
  user: string;
  /** The user whose credential a server has last accepted on this store. */
  accepted: string | undefined;
  readonly #stage: Stage;
  readonly #client: string;
  readonly #accounts: Accounts;
  readonly #ledger: Ledger;
  /** The writes that were made before the first login. */
  readonly #adopted: Write[] = [];
  /** The credential that the client has sent last. */
  #presented: { readonly serial: number; readonly user: string } | undefined;

  constructor(stage: Stage, client: string, accounts: Accounts, ledger: Ledger) {
    this.user = client;
    this.#stage = stage;
    this.#client = client;
    this.#accounts = accounts;
    this.#ledger = ledger;
  }

  /** Credentials are opaque to a client, so it learns of a change from its server. The application writes nothing until then. */
  get isChanging(): boolean {
    return this.accepted !== undefined && this.accepted !== this.user;
  }

  /** Switches between two users; returns false before the first login. */
  change(): boolean {
    if (this.accepted !== this.user) return false;
    const [first, second] = usersOf(this.#client);
    this.user = this.user === first ? second : first;
    this.#stage.log?.(this.#client, `changes its user to ${this.user}`);
    return true;
  }

  /** The process has ended before its store named a user, so the next login is the first one again. */
  reset(): void {
    this.accepted = undefined;
    for (const write of this.#adopted.splice(0)) write.user = undefined;
  }

  fetch(give: (credentials: readonly string[] | undefined) => void): void {
    const stage = this.#stage;
    const credentials = stage.fault("missing credential", 0.1) ? undefined : [this.#accounts.issue(this.user)];
    stage.timeline.schedule(stage.fault("late credential", 0.3) ? stage.random.int(600) : 1, () => give(credentials));
  }

  /** `writes`: the unconfirmed ones that the message holds. */
  sent(message: Message, writes: readonly Write[]): void {
    if (message.kind === "credential" && !message.isReply)
      this.#presented = { serial: message.serial, user: message.credentials[0]?.split("-")[0] ?? "" };
    const login = this.#presented?.user;
    const foreign = writes.find(({ user }) => user !== undefined && login !== undefined && user !== login);
    if (foreign !== undefined)
      this.#stage.violate("integrity", `${foreign.id} of ${foreign.user} is sent under the login of ${login}`);
  }

  received(message: Message): void {
    if (message.kind !== "credential" || !message.isReply || message.accepted === 0) return;
    if (message.serial !== this.#presented?.serial) return;
    this.accepted = this.#presented.user;
    // What was written before the first login belongs to the first user.
    for (const write of this.#ledger.writes) {
      if (write.author !== this.#client || write.user !== undefined) continue;
      write.user = this.accepted;
      this.#adopted.push(write);
    }
  }
}
