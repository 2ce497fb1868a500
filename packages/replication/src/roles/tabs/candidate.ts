// Waits in line for the store, and holds it when this tab's turn has come.
import { type StorageBackend, StorageError } from "@coppice/storage";
import { whenAborted } from "@coppice/storage/basics";
import { checkCredentials } from "../../clients/access/access-options.ts";
import { claimOf } from "../client/claim.ts";
import type { ServerLink } from "../../clients/protocol/link.ts";
import { CHANGING } from "../../clients/protocol/writes/authors.ts";
import { abandon } from "../../node/abandon.ts";
import { type BaseNode, roleOf } from "../../node/base-node.ts";
import type { NodeKind, NodeOptions } from "../../node/node-options.ts";
import type { Notice } from "../../node/settings.ts";
import type { Transport } from "../../transport.ts";
import { browser, onPageCache, openChannel, postOnce, takeLock } from "./browser.ts";
import { takeIn } from "./former-stores.ts";
import { findKeys } from "./holder-keys.ts";
import { Holder } from "./holder.ts";
import { LentCredentials, lendCredentials } from "./lent-credentials.ts";
import type { Shelf } from "./shelf.ts";

/** The browser releases the locks of a tab one by one, so the store may be locked a moment longer than the turn. */
const LOCKED_TRIES = 20;
const LOCKED_PAUSE_MS = 25;
const FAILED_PAUSE_MS = 1000;

/** A tab sends its number when it begins to fetch its credentials, and again with the result. */
type Claim = readonly [id: number, fetched?: readonly string[], claim?: string | undefined];
/** A credential from a function, to which a guest has passed writes. The next leader's own call may return another one. */
type Passed = readonly [claim: string, credentials: readonly string[]];

export interface CandidateEnvironment {
  readonly name: string;
  readonly kind: NodeKind;
  readonly options: NodeOptions & { readonly storage: StorageBackend };
  readonly transport: (() => Transport) | undefined;
  readonly formerStores: readonly StorageBackend[];
  readonly shelf: Shelf;
  /** This tab had its turn, and could not start the node. It lines up again. */
  failed(error: unknown): void;
}

export class Candidate {
  readonly #environment: CandidateEnvironment;
  readonly #life = new AbortController();
  #term: AbortController | undefined;
  /** That of the last term in which this tab has led. */
  #led: AbortSignal | undefined;
  /** Kept in memory only, until a leader has learned its user. */
  #passed: Passed | undefined;
  #ended: Promise<void> = Promise.resolve();
  #retry: ReturnType<typeof setTimeout> | undefined;

  constructor(environment: CandidateEnvironment) {
    this.#environment = environment;
    // A frozen tab keeps its locks and answers nothing.
    const { signal } = this.#life;
    browser.document?.addEventListener("freeze", () => this.#withdraw(), { signal });
    browser.document?.addEventListener("resume", () => this.#lineUp(), { signal });
    onPageCache("pagehide", signal, () => this.#withdraw());
    onPageCache("pageshow", signal, () => this.#lineUp());
    lendCredentials(environment.name, environment.options, signal, async () =>
      this.#led?.aborted === false ? undefined : await this.#credentials(),
    );
    this.#lineUp();
  }

  async close(): Promise<void> {
    this.#life.abort();
    this.#withdraw();
    await this.#ended;
  }

  /** Asks a leader without a credential to give way, if this tab has one. With `isNamed`, the option `user` is proof of that. */
  async claim(isNamed?: boolean): Promise<void> {
    if (this.#led?.aborted === false) return;
    const { name, options } = this.#environment;
    const id = Math.random();
    postOnce(`${name} lead`, [id] satisfies Claim);
    const fetched = isNamed ? [] : ((await this.#credentials()) ?? []);
    const claim = isNamed || fetched.length > 0 ? claimOf(options, fetched) : undefined;
    postOnce(`${name} lead`, [id, fetched, claim] satisfies Claim);
  }

  #answerClaims(link: ServerLink | undefined, signal: AbortSignal, giveWay: () => void): void {
    if (link === undefined) return;
    const [{ name }, { authors }] = [this.#environment, link.writes];
    /** For each tab that is fetching its credentials, the writes from before it began. */
    const earlier = new Map<number, typeof authors.unclaimed>();
    const onClaim = async ([id, fetched, claim]: Claim): Promise<void> => {
      if (fetched === undefined) return void earlier.set(id, authors.unclaimed);
      if (!claim || (await this.#credentials())?.length !== 0 || signal.aborted) return void earlier.delete(id);
      // The other tab has been writing through this one. To the next leader, those writes would look like the last user's.
      if (!authors.hasUnknownClaim) {
        const passed = this.#passed?.[0] === link.outbox.record.pending ? this.#passed : undefined;
        // A function may return another credential each time, so a second guest keeps the claim that the first has taken.
        const [taken, credentials] = passed && claim[0] === CHANGING ? passed : [claim, fetched];
        authors.passTo(taken, link.isBeforeFirstLogin, earlier.values().next().value ?? []);
        if (authors.hasUnknownClaim) postOnce(`${name} passed`, (this.#passed = [taken, credentials]));
      }
      await new Promise((resolve) => link.outbox.whenSaved(resolve));
      giveWay();
    };
    openChannel<Claim, never>(`${name} lead`, signal, (claim) => void onClaim(claim));
  }

  /** Undefined if the application's function fails. */
  async #credentials(): Promise<readonly string[] | undefined> {
    const { credential = [] } = this.#environment.options;
    try {
      return checkCredentials(
        typeof credential === "function" ? await credential({ signal: this.#life.signal }) : credential,
      );
    } catch {
      return undefined;
    }
  }

  #withdraw(): void {
    clearTimeout(this.#retry);
    this.#term?.abort();
  }

  #lineUp(): void {
    this.#withdraw();
    const { signal } = (this.#term = new AbortController());
    this.#ended = this.#ended
      .then(() => this.#hold(signal))
      .catch((error: unknown) => {
        if (signal.aborted) return;
        this.#retry = setTimeout(() => this.#lineUp(), FAILED_PAUSE_MS);
        this.#environment.failed(error);
      });
  }

  async #hold(signal: AbortSignal): Promise<void> {
    const { name, options, formerStores } = this.#environment;
    let link: ServerLink | undefined;
    const inherit = (): void => this.#passed && link?.inherit(...this.#passed, () => postOnce(`${name} passed`, null));
    // The message may arrive before or after the lock.
    openChannel<Passed | null, never>(`${name} passed`, signal, (passed) => {
      this.#passed = passed ?? undefined;
      inherit();
    });
    const release = await takeLock(name, signal);
    try {
      const notices: Notice[] = [];
      const node = await this.#start(notices, signal);
      link = roleOf(node).driver.serverLink;
      if (link !== undefined) link.credentials.lender = new LentCredentials(name, link, signal);
      inherit();
      await takeIn(node, formerStores, this.#environment.kind);
      this.#answerClaims(link, signal, () => void (signal.aborted || this.#lineUp()));
      this.#led = signal;
      void new Holder(name, node, notices, this.#environment.shelf, signal);
      await whenAborted(signal);
      await (this.#life.signal.aborted ? node.close() : abandon(node, options.storage, release));
    } finally {
      release();
    }
  }

  async #start(notices: Notice[], signal: AbortSignal): Promise<BaseNode> {
    const { kind, options, transport } = this.#environment;
    const onNotice = (notice: Notice): void => void notices.push(notice);
    for (let tries = 1; ; tries++) {
      try {
        return await kind.start(
          { ...options, onNotice, ...(transport && { transport: transport() }) },
          signal,
          (driver, group) => {
            // A rebase needs the type, and the tab that has the group open has it.
            if (group.handles > 0 && driver.core.type(group.typeName) === undefined && !signal.aborted) this.#lineUp();
            findKeys(driver, group);
          },
        );
      } catch (error) {
        if (!(error instanceof StorageError) || error.code !== "LOCKED" || tries === LOCKED_TRIES) throw error;
        await new Promise((resolve) => setTimeout(resolve, LOCKED_PAUSE_MS));
      }
    }
  }
}
