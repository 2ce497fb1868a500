// How a daemon learns that it was removed.
import { backoffMs } from "@coppice/storage/basics";
import { unref } from "#platform";
import { closed, describeRemoval } from "../../../error.ts";
import type { Link, PeerId } from "../../../transport.ts";
import type { AdmittingTransport, Attachment } from "../admission-types.ts";
import type { DaemonRoll } from "./daemon-roll.ts";
import { Refusals } from "./refusals.ts";

/** The first and the longest pause between the questions of a node without links. */
const PAUSE_MS = [100, 10_000] as const;
const FORMER_MAX = 3;

export class RemovalWatch implements Attachment {
  readonly #transport: AdmittingTransport;
  readonly #roll: DaemonRoll;
  readonly #saved: () => Promise<void>;
  readonly #detached = new AbortController();
  readonly #refusals: Refusals;
  /** The last links that have ended, latest first. */
  #former: readonly Link[] = [];
  #timer: NodeJS.Timeout | undefined;

  constructor(transport: AdmittingTransport, roll: DaemonRoll, saved: () => Promise<void>) {
    this.#transport = transport;
    this.#roll = roll;
    this.#saved = saved;
    this.#refusals = new Refusals(transport, roll, this.#detached.signal);
  }

  started(): void {
    this.#report();
  }

  linkUp({ peer }: Link): void {
    this.#refusals.forget(peer);
    this.#roll.linked(peer);
  }

  /** A node that has only ever been dialled meets no refusal: its links just end. */
  linkDown(link: Link): void {
    if (link.addresses.length > 0)
      this.#former = [link, ...this.#former.filter(({ peer }) => peer !== link.peer)].slice(0, FORMER_MAX);
    this.#askWhileAlone(0);
  }

  #askWhileAlone(round: number): void {
    const askAll = async (): Promise<void> => {
      if (this.#transport.links().length > 0 || this.#detached.signal.aborted) return;
      await Promise.all(this.#former.map(({ peer, addresses }) => this.#ask(peer, addresses)));
      if (this.#former.length > 0) this.#askWhileAlone(round + 1);
    };
    clearTimeout(this.#timer);
    this.#timer = unref(setTimeout(() => void askAll(), backoffMs(round, ...PAUSE_MS)));
  }

  refused(peer: PeerId, address: string): void {
    if (this.#refusals.add(peer)) void this.#ask(peer, [address]);
  }

  async #ask(peer: PeerId, addresses: readonly string[]): Promise<void> {
    const [roll, transport] = [this.#roll, this.#transport];
    if (roll.removedBy !== undefined || roll.isRemoved(peer)) return;
    const answer = await this.#refusals.ask(peer, addresses).catch(() => undefined);
    if (answer?.isRemoved !== true) return;
    // Without a ban, the settings of other members may still admit this node.
    if (transport.links().some((link) => link.peer === peer || answer.bannedAt === undefined)) return;
    if (roll.takeRemoval(peer, answer.bannedAt)) this.#report();
    // It finds out by dialling that it was added again.
    transport.keep(peer, addresses);
  }

  #report(): void {
    const { self, removedBy } = this.#roll;
    if (removedBy !== undefined) this.#transport.notice("MEMBER_REMOVED", describeRemoval(self, removedBy));
  }

  detach(): Promise<void> {
    clearTimeout(this.#timer);
    this.#detached.abort(closed());
    return this.#saved();
  }
}
