// A client's credentials: fetches them from the application, presents them, and renews them in time.
import type { CoreEnvironment } from "../../core/peers/core-environment.ts";
import type { Peer } from "../../core/peers/peer.ts";
import { encodeMessage } from "../../core/wire/message-codec.ts";
import type { CredentialReply } from "../../core/wire/messages.ts";
import { Backoff } from "./backoff.ts";

/**
 * A client's login status. `pending` means that it is connected, and the server has not yet answered its credentials.
 */
export type LoginStatus = "offline" | "pending" | "accepted" | "refused" | "expired";

export interface OwnCredentialsEnvironment {
  readonly heartbeatMs: number;
  /** Asks the application; calls back once, later, with undefined when that has failed. */
  credentials(done: (credentials: readonly string[] | undefined) => void): void;
  /** The newest credentials have arrived, and are not presented yet. */
  fetched(credentials: readonly string[]): void;
  loginChanged(status: LoginStatus): void;
  wake(): void;
}

/** A second source of credentials, for when the application's do not count. */
export interface Lender {
  /** Returns credentials to present instead of the application's, which are undefined if its function has failed. */
  substitute(own: readonly string[] | undefined): readonly string[] | undefined;
  rejected(credentials: readonly string[], areLent: boolean): void;
}

interface Replaced {
  readonly serial: number;
  readonly credentials: readonly string[];
  /** How often they are still presented before the newest ones. */
  tries: number;
  /** Whether they have had their second turn on this link. */
  isRepeated?: boolean;
  done(isAccepted: boolean): void;
}

/** The part of a credential's time after which the next one is fetched. */
const RENEW_AFTER = 4 / 5;
/** A trial ends after so many heartbeats: a server whose `identify` throws for an old credential never answers. */
const TRIAL_HEARTBEATS = 5;
/** Replaced credentials are presented so often, with growing pauses that outlast a slow `identify`. */
const REPLACED_TRIES = 5;
/** And so often on each link, once an answer to the newest ones has shown that `identify` works. The login waits meanwhile. */
const REPEATED_TRIES = 2;

export class OwnCredentials {
  lender: Lender | undefined;
  /** Whether the newest credentials are the lender's. */
  areLent = false;
  /** Credentials of another account, until the server has confirmed that it no longer uses them. */
  #withdrawn: readonly string[] | undefined;
  readonly #core: CoreEnvironment;
  readonly #environment: OwnCredentialsEnvironment;
  #status: LoginStatus = "offline";
  #server: Peer | undefined;
  #credentials: readonly string[] = [];
  /** Numbers the calls of the application, and so the presentations. */
  #fetches = 0;
  #serial = 0;
  #answered = 0;
  /** The serial of credentials that were fetched offline, and are presented only to learn their user. */
  #trial = 0;
  /** Credentials that the application has replaced before a server named their user. They are presented first. */
  readonly #replaced = new Set<Replaced>();
  /** Another tab's, which join them once this one has credentials too. */
  #inherited: Replaced | undefined;
  /** Those of them that were presented last, unless the newest ones have followed. */
  #presented: Replaced | undefined;
  #isFetching = false;
  #renewAt = Number.NEGATIVE_INFINITY;
  /** While fetching brings nothing that is accepted, and while a presentation has no answer. */
  #refetch: Backoff | undefined;
  #repeat: Backoff | undefined;
  #refused = 0;

  constructor(core: CoreEnvironment, environment: OwnCredentialsEnvironment) {
    this.#core = core;
    this.#environment = environment;
  }

  get status(): LoginStatus {
    return this.#status;
  }

  get count(): number {
    return this.#credentials.length;
  }

  get isFetching(): boolean {
    return this.#isFetching;
  }

  /** Whether the server has answered the newest credentials. */
  get isSettled(): boolean {
    return !this.#isFetching && this.#repeat === undefined;
  }

  /** Whether the credentials that were presented last are accepted. Until then the server may change the link's user. */
  get isAccepted(): boolean {
    return this.#status === "accepted" && this.#answered === this.#serial && this.#presented === undefined;
  }

  /** Whether the server has said that they do not count. */
  get isRejected(): boolean {
    return this.isSettled && (this.#status === "refused" || this.#status === "expired");
  }

  #setStatus(status: LoginStatus): void {
    if (status === this.#status) return;
    this.#status = status;
    this.#environment.loginChanged(status);
  }

  /** `isUnknown`: writes were made under the newest credentials, and the next ones may be another user's. */
  linkUp(server: Peer, isUnknown: boolean): void {
    this.#server = server;
    this.#setStatus("pending");
    for (const each of this.#replaced) each.isRepeated = false;
    if (isUnknown && Math.max(this.#answered, this.#trial) < this.#serial) {
      this.#trial = this.#serial;
      this.#renewAt = this.#core.now() + TRIAL_HEARTBEATS * this.#environment.heartbeatMs;
    }
    if (this.#core.now() < this.#renewAt) this.present();
    else if (!this.#isFetching) this.renew();
  }

  linkDown(): void {
    this.#server = undefined;
    this.#setStatus("offline");
  }

  /** Asks the application now. The answer to an earlier call no longer counts. Returns the serial of this call. */
  renew(): number {
    const serial = ++this.#fetches;
    this.#isFetching = true;
    this.#renewAt = Number.NEGATIVE_INFINITY;
    this.#refetch ??= new Backoff(this.#environment.heartbeatMs, this.#core.now());
    this.#environment.credentials((own) => {
      if (serial !== this.#fetches) return;
      this.#isFetching = false;
      const lent = this.lender?.substitute(own);
      const credentials = lent ?? own;
      if (credentials === undefined) {
        // The former ones may still be good on a new link.
        if (this.#status !== "pending") return this.#environment.wake();
      } else {
        this.#use(credentials, serial, lent !== undefined);
        if (this.#inherited && credentials.length > 0) {
          this.#replaced.add(this.#inherited);
          this.#inherited = undefined;
        }
        if (own !== undefined) this.#environment.fetched(own);
      }
      this.present();
      this.#environment.wake();
    });
    return serial;
  }

  #use(credentials: readonly string[], serial: number, areLent: boolean): void {
    this.#credentials = credentials;
    this.#serial = serial;
    this.areLent = areLent;
    this.#withdrawn = undefined;
  }

  /** Presents the lender's credentials, unless others count or still may. */
  borrow(credentials: readonly string[]): void {
    if (!this.isSettled || this.#status === "accepted") return;
    this.#use(credentials, ++this.#fetches, true);
    // If the server has ended the link, they are presented on the next one.
    this.#renewAt = Number.POSITIVE_INFINITY;
    this.present();
    this.#environment.wake();
  }

  /** The server has accepted credentials of another account. Presenting none ends that login, and the reply is a refusal. */
  withdraw(serial: number): void {
    this.#setStatus("refused");
    if (serial !== this.#serial || this.#isFetching) return;
    const credentials = this.#credentials;
    this.#use([], ++this.#fetches, this.areLent);
    this.#withdrawn = credentials;
    this.present();
  }

  /** Whether credentials are presented only to learn the user of earlier writes. */
  isReplaced(serial: number): boolean {
    return [...this.#replaced].some((each) => each.serial === serial);
  }

  /** Call when the reply that has made `isRejected` true has been handled. */
  tellLender(): void {
    this.lender?.rejected(this.#withdrawn ?? this.#credentials, this.areLent);
  }

  /** The newest credentials are about to be replaced. Calls back once the server has answered them. */
  keepUntilAnswered(done: Replaced["done"]): void {
    this.#replaced.add({ serial: this.#serial, credentials: this.#credentials, tries: REPLACED_TRIES, done });
  }

  /** Like `keepUntilAnswered`, for credentials that this node has not fetched. */
  inherit(credentials: readonly string[], done: Replaced["done"]): void {
    this.#inherited = { serial: ++this.#fetches, credentials, tries: REPLACED_TRIES, done };
    this.renew();
  }

  /** Asks the application, unless that was done before. */
  fetchOnce(): void {
    if (this.#fetches === 0) this.renew();
  }

  /** Presents the credentials until they are answered. */
  present(): void {
    if (this.#serial === 0) return;
    this.#repeat = new Backoff(this.#environment.heartbeatMs, this.#core.now());
    this.#post();
  }

  #post(): void {
    if (this.#server === undefined) return;
    const replaced = [...this.#replaced].find(({ tries }) => tries > 0);
    if (replaced !== undefined) replaced.tries--;
    this.#presented = replaced;
    const { serial = this.#serial, credentials = this.#credentials } = replaced ?? {};
    this.#server.postNow(encodeMessage({ kind: "credential", isReply: false, serial, credentials }));
  }

  onReply({ serial, accepted, validMs }: CredentialReply): void {
    const replaced = [...this.#replaced].find((each) => each.serial === serial);
    const isReplaced = replaced !== undefined && this.#replaced.delete(replaced);
    // The application may have replaced the credentials of a trial long ago, so it is not told of their refusal.
    const failure = isReplaced || serial === this.#trial ? "pending" : validMs === 0 ? "expired" : "refused";
    const status = accepted > 0 ? "accepted" : failure;
    if (status === "expired" && this.#status !== "expired") {
      this.#core.notice("CREDENTIAL_EXPIRED", "the credential has expired; writes wait until there is a new one");
    }
    this.#setStatus(status);
    this.#answered = serial;
    replaced?.done(accepted > 0);
    if (isReplaced && serial !== this.#serial) this.present();
    if (serial !== this.#serial) return;
    // Silence names no user, so their writes wait.
    const silent = [...this.#replaced].filter(({ isRepeated }) => !isRepeated);
    for (const each of silent) [each.tries, each.isRepeated] = [REPEATED_TRIES, true];
    if (silent.length > 0) return this.present();
    // This answers an earlier presentation.
    if (this.#presented !== undefined && !isReplaced) return;
    this.#repeat = undefined;
    if (isReplaced || serial === this.#trial) return void (serial === this.#fetches && this.renew());
    const refused = status === "expired" ? this.#refused : this.#credentials.length - accepted;
    if (refused > this.#refused) {
      const which =
        accepted === 0 ? "the credential; writes wait until there is a new one" : `${refused} of the credentials`;
      this.#core.notice("CREDENTIAL_REFUSED", `the server has refused ${which}`);
    }
    this.#refused = refused;
    if (accepted === 0) this.#renewAt = Number.NEGATIVE_INFINITY;
    else if (serial === this.#fetches) {
      this.#renewAt = this.#core.now() + Math.max(RENEW_AFTER * validMs, this.#environment.heartbeatMs);
      this.#refetch = undefined;
    }
  }

  tick(now: number): void {
    if (this.#server === undefined) return;
    if (this.#repeat !== undefined && (this.#trial !== this.#fetches || now < this.#renewAt)) {
      if (this.#repeat.take(now)) this.#post();
    } else if (!this.#isFetching && now >= this.#renewAt && (this.#refetch?.take(now) ?? true)) this.renew();
  }
}
