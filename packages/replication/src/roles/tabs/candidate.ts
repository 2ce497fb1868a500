// Waits in line for the store, and holds it when this tab's turn has come.
import { type StorageBackend, StorageError } from "@coppice/storage";
import { whenAborted } from "@coppice/storage/basics";
import { fetchCredentials } from "../../clients/access/access-options.ts";
import type { ServerLink } from "../../clients/protocol/link.ts";
import { nameOf } from "../../clients/protocol/writes/storage-user.ts";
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

/** A tab with a user asks for the lead. Release 0.6.0 needs the first two elements, and may send no name. */
type Claim = readonly [id: number, fetched?: readonly string[], name?: string | undefined];

export interface CandidateEnvironment {
  readonly name: string;
  readonly kind: NodeKind;
  readonly options: NodeOptions & { readonly storage: StorageBackend };
  readonly transport: (() => Transport) | undefined;
  readonly formerStores: readonly StorageBackend[];
  readonly shelf: Shelf;
  /** See `HolderLink.user`. */
  user(): string | undefined;
  /** This tab had its turn, and could not start the node. It lines up again. */
  failed(error: unknown): void;
}

export class Candidate {
  readonly #environment: CandidateEnvironment;
  readonly #life = new AbortController();
  #term: AbortController | undefined;
  /** That of the last term in which this tab has led. */
  #led: AbortSignal | undefined;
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
    lendCredentials(environment.name, environment.options.user, signal, async () =>
      this.#led?.aborted === false ? undefined : await this.#credentials(),
    );
    this.#lineUp();
  }

  async close(): Promise<void> {
    this.#life.abort();
    this.#withdraw();
    await this.#ended;
  }

  /** Asks a leader without a credential to give way, if this tab has a user. */
  claim(): void {
    const { name, options } = this.#environment;
    if (options.user !== undefined && this.#led?.aborted !== false)
      postOnce(`${name} lead`, [0, [], nameOf(options.user)] satisfies Claim);
  }

  #answerClaims(link: ServerLink | undefined, signal: AbortSignal): void {
    const onClaim = async ([, , name]: Claim): Promise<void> => {
      if (link === undefined || !name || (await this.#credentials())?.length !== 0) return;
      await new Promise((resolve) => link.outbox.whenSaved(resolve));
      if (!signal.aborted) this.#lineUp();
    };
    openChannel<Claim, never>(`${this.#environment.name} lead`, signal, (claim) => void onClaim(claim));
  }

  /** Undefined if the application's function fails. */
  #credentials(): Promise<readonly string[] | undefined> {
    return fetchCredentials(this.#environment.options.credential ?? [], this.#life.signal).catch(() => undefined);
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
    const release = await takeLock(name, signal);
    try {
      const notices: Notice[] = [];
      const node = await this.#start(notices, signal);
      const link = roleOf(node).driver.serverLink;
      if (link !== undefined) link.credentials.lender = new LentCredentials(name, link, signal);
      await takeIn(node, formerStores, this.#environment.kind);
      this.#answerClaims(link, signal);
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
          { ...options, user: this.#environment.user(), onNotice, ...(transport && { transport: transport() }) },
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
