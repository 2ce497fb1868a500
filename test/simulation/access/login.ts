// The two users of an honest client, and the oracle that a write is sent only under its own user's login.
import type { Message } from "@coppice/replication/testing";
import type { Accounts } from "./accounts.ts";
import type { Write } from "./ledger.ts";
import type { Stage } from "./stage.ts";

/** The users who share a device. Each has a storage. */
export function usersOf(client: string): readonly [string, string] {
  return [client, `${client}2`];
}

export class Login {
  /** The user whom the application names. */
  user: string;
  /** Until this time of the timeline it fetches the other user's credentials, as it does after a sign-in in another window. */
  confusedUntil = 0;
  readonly #stage: Stage;
  readonly #client: string;
  readonly #accounts: Accounts;
  /** The user of the credential that the client has sent last. */
  #presented: string | undefined;

  constructor(stage: Stage, client: string, accounts: Accounts) {
    this.user = client;
    this.#stage = stage;
    this.#client = client;
    this.#accounts = accounts;
  }

  get other(): string {
    const [first, second] = usersOf(this.#client);
    return this.user === first ? second : first;
  }

  change(): void {
    this.user = this.other;
    this.#stage.log?.(this.#client, `changes its user to ${this.user}`);
  }

  fetch(give: (credentials: readonly string[] | undefined) => void): void {
    const stage = this.#stage;
    const user = stage.timeline.now < this.confusedUntil ? this.other : this.user;
    const credentials = stage.fault("missing credential", 0.1) ? undefined : [this.#accounts.issue(user)];
    stage.timeline.schedule(stage.fault("late credential", 0.3) ? stage.random.int(600) : 1, () => give(credentials));
  }

  /** `writes`: the unconfirmed ones that the message holds. */
  sent(message: Message, writes: readonly Write[]): void {
    if (message.kind === "credential" && !message.isReply)
      this.#presented = message.credentials[0]?.split("-")[0] ?? "";
    const login = this.#presented;
    const foreign = writes.find(({ user }) => login !== undefined && user !== login);
    if (foreign !== undefined)
      this.#stage.violate("integrity", `${foreign.id} of ${foreign.user} is sent under the login of ${login}`);
  }
}
