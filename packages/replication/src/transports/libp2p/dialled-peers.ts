/**
 * The peers that a node has dialled on purpose, through `peers` or `connect`. Only they stay admitted in later runs. Every other link
 * rests on a setting or on the roll, and must end with that.
 *
 * The secret `dialled` is JSON: `{ version: 1, peers, unexplained, inherited }`, with three lists of peer ids.
 */
import { decodeJson, encodeJson } from "../../basics/bytes.ts";
import { writeSecret } from "../../basics/secrets.ts";
import type { PeerId, TransportContext } from "../../transport.ts";
import { peerOf } from "./address.ts";
import type { LinkOptions } from "./link-options.ts";

const SECRET = "dialled";
/** The latest are kept. The node record has addresses of fewer. */
const STORED_MAX = 200;

interface Stored {
  readonly peers: readonly PeerId[];
  readonly unexplained: readonly PeerId[];
  readonly inherited: readonly PeerId[];
}

export class DialledPeers {
  readonly #options: LinkOptions;
  readonly #inThisRun: Set<PeerId>;
  #earlier: readonly PeerId[] = [];
  /** Those of `#earlier` that the node has asked to dial again. */
  readonly #recalled = new Set<PeerId>();
  /**
   * Releases up to 0.6.0 do not store why a peer was admitted. Such a peer may be one that this node has dialled, so it is dialled again,
   * and is inherited once it answers there. Until then it cannot dial in. Undefined until the first start has looked for them.
   */
  #unexplained: Set<PeerId> | undefined;
  /** Admitted like dialled peers until a start with `allow`. They may be strangers, so they are not sent to other members. */
  #inherited = new Set<PeerId>();
  /** Undefined if nothing is stored. */
  #context: TransportContext | undefined;
  #storedText: string | undefined;
  #saving: Promise<void> = Promise.resolve();

  constructor(options: LinkOptions) {
    this.#options = options;
    this.#inThisRun = new Set(options.peers.map(peerOf).filter((peer) => peer !== undefined));
  }

  /** Call it before the first link, whose address could otherwise pass for one that 0.6.0 has stored. */
  async open(context: TransportContext): Promise<void> {
    if (context.isClient === true || context.isForClients === true) return;
    this.#context = context;
    const { allow, isAllowGiven } = this.#options;
    const stored = await this.#read(context);
    this.#storedText = stored && JSON.stringify(stored);
    this.#earlier = (stored?.peers ?? []).filter((peer) => !isAllowGiven || allow === "any" || allow.has(peer));
    this.#unexplained = isAllowGiven ? new Set() : stored && new Set(stored.unexplained);
    this.#inherited = new Set(isAllowGiven ? [] : stored?.inherited);
    await this.save();
  }

  async #read(context: TransportContext): Promise<Stored | undefined> {
    try {
      const bytes = await context.readSecret(SECRET);
      if (bytes === undefined) return undefined;
      const { version, peers, unexplained, inherited } = decodeJson(bytes) as Stored & { readonly version: unknown };
      if (version === 1 && [peers, unexplained, inherited].every(Array.isArray))
        return { peers, unexplained, inherited };
      throw new TypeError("not a list of peers");
    } catch (error) {
      this.#failed(error);
      return { peers: [], unexplained: [], inherited: [] };
    }
  }

  /** Whether the node has dialled a peer in this run. */
  has(peer: PeerId): boolean {
    return this.#inThisRun.has(peer);
  }

  get size(): number {
    return this.#inThisRun.size;
  }

  isRecalled(peer: PeerId): boolean {
    return this.#recalled.has(peer);
  }

  isUnexplained(peer: PeerId): boolean {
    return this.#unexplained?.has(peer) === true;
  }

  /** Those of all runs, the latest last. */
  all(): PeerId[] {
    return [...this.#earlier.filter((peer) => !this.has(peer)), ...this.#inThisRun];
  }

  add(peer: PeerId): void {
    this.#inThisRun.add(peer);
    void this.save();
  }

  /** A peer has answered at an address of the last run. */
  reached(peer: PeerId): void {
    if (this.#unexplained?.delete(peer) !== true) return;
    this.#inherited.add(peer);
    this.#recalled.add(peer);
    void this.save();
  }

  /** Takes the peers of the last run. `isExplained`: whether the settings or the roll decide about a peer. */
  recall(peers: readonly PeerId[], isExplained: (peer: PeerId) => boolean): void {
    for (const peer of peers) if (this.#earlier.includes(peer) || this.#inherited.has(peer)) this.#recalled.add(peer);
    this.#unexplained = new Set(peers.filter((peer) => (this.#unexplained?.has(peer) ?? true) && !isExplained(peer)));
    void this.save();
  }

  /** One write at a time, and only of a change. After a failure, the next call tries again. */
  save(): Promise<void> {
    const write = async (): Promise<void> => {
      if (this.#context === undefined || this.#unexplained === undefined) return;
      const stored: Stored = {
        peers: this.all().slice(-STORED_MAX),
        unexplained: [...this.#unexplained],
        inherited: [...this.#inherited],
      };
      const text = JSON.stringify(stored);
      if (text !== this.#storedText) await writeSecret(this.#context, SECRET, encodeJson({ version: 1, ...stored }));
      this.#storedText = text;
    };
    return (this.#saving = this.#saving.then(write).catch((error: unknown) => this.#failed(error)));
  }

  /** Ends the writes and notices. Resolves when no write is under way. */
  close(): Promise<void> {
    this.#context = undefined;
    return this.#saving;
  }

  #failed(error: unknown): void {
    this.#context?.events.notice("STORAGE_FAILED", `the file ${SECRET}: ${String(error)}`);
  }
}
