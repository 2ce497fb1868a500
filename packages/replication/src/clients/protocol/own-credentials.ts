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

/** The part of a credential's time after which the next one is fetched. */
const RENEW_AFTER = 4 / 5;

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
  /** Credentials with a lower serial are from before the application's last `renewCredential`. */
  #wanted = 0;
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
    return this.#status === "accepted" && this.#answered === this.#serial;
  }

  /** Whether they are also the application's newest. Those may give other rights, so writes wait for them. */
  get isCurrent(): boolean {
    return this.isAccepted && this.#serial >= this.#wanted;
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

  linkUp(server: Peer): void {
    this.#server = server;
    this.#setStatus("pending");
    if (this.#core.now() < this.#renewAt) this.present();
    else if (!this.#isFetching) this.renew();
  }

  linkDown(): void {
    this.#server = undefined;
    this.#setStatus("offline");
  }

  /** The application has another credential. */
  replace(): void {
    this.renew();
    this.#wanted = this.#fetches;
  }

  /** Asks the application now. The answer to an earlier call no longer counts. */
  renew(): void {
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
        if (own !== undefined) this.#environment.fetched(own);
      }
      this.present();
      this.#environment.wake();
    });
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

  /** Call when the reply that has made `isRejected` true has been handled. */
  tellLender(): void {
    this.lender?.rejected(this.#withdrawn ?? this.#credentials, this.areLent);
  }

  /** Presents the credentials until they are answered. */
  present(): void {
    if (this.#serial === 0) return;
    this.#repeat = new Backoff(this.#environment.heartbeatMs, this.#core.now());
    this.#post();
  }

  #post(): void {
    const [serial, credentials] = [this.#serial, this.#credentials];
    this.#server?.postNow(encodeMessage({ kind: "credential", isReply: false, serial, credentials }));
  }

  onReply({ serial, accepted, validMs }: CredentialReply): void {
    const status = accepted > 0 ? "accepted" : validMs === 0 ? "expired" : "refused";
    if (status === "expired" && this.#status !== "expired") {
      this.#core.notice("CREDENTIAL_EXPIRED", "the credential has expired; writes wait until there is a new one");
    }
    this.#setStatus(status);
    this.#answered = serial;
    if (serial !== this.#serial) return;
    this.#repeat = undefined;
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
    if (this.#repeat !== undefined) {
      if (this.#repeat.take(now)) this.#post();
    } else if (!this.#isFetching && now >= this.#renewAt && (this.#refetch?.take(now) ?? true)) this.renew();
  }
}
