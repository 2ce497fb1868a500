import type { AdmittingTransport, Attachment } from "../admission-types.ts";
import type { AdmissionRecord, AdmittedPeer, InviteInfo, Joined } from "./admission-record.ts";
import { AdmissionStore } from "./admission-store.ts";
import { DaemonRoll } from "./daemon-roll.ts";
import { decodeGreeting, encodeGreeting, explainRefusal, ownEntryIn } from "./greeting.ts";
import { RemovalWatch } from "./removal-watch.ts";
import type { Trust } from "./roll.ts";

/** The store of a daemon. It forwards vouchers but accepts none, and never discards its roll, which is the operator's. */
export class DaemonAdmission extends AdmissionStore {
  declare readonly roll: DaemonRoll;
  #answersUntil: number;

  constructor(record: AdmissionRecord, write: (record: AdmissionRecord) => Promise<void>, trust?: Trust) {
    super(
      record,
      (changed) => write({ ...changed, answersUntil: this.#answersUntil, standing: this.roll.standing }),
      trust,
      DaemonRoll,
    );
    this.#answersUntil = record.answersUntil ?? 0;
    this.roll.standing = record.standing;
  }

  async attach(transport: AdmittingTransport): Promise<Attachment> {
    this.roll.self = transport.self;
    return new RemovalWatch(transport, this.roll, () => this.saved());
  }

  /** A used or revoked invite gets an answer until it expires: to hang up would look like a broken connection. */
  override isListening(peer = ""): boolean {
    // A removed member may ask why it is refused.
    const isKnown = this.roll.isRemoved(peer);
    return super.isListening() && (isKnown || Date.now() < this.#answersUntil || this.invites().length > 0);
  }

  override invite(label: string, expiresAt: number): ReturnType<AdmissionStore["invite"]> {
    this.#answersUntil = Math.max(this.#answersUntil, expiresAt);
    return super.invite(label, expiresAt);
  }

  async answer(peer: string, code: Uint8Array, greeting: Uint8Array): Promise<Uint8Array | undefined> {
    const told = decodeGreeting(greeting);
    // A removed node must not make the members believe that they are the removed ones.
    if (code.length === 0 && this.roll.standing?.ownRemovals?.includes(peer) === true) return undefined;
    if (code.length === 0 || this.roll.isFormerCopy(peer, told.passes)) return explainRefusal(this.roll, peer, told);
    const date = this.date(peer, code, told);
    if (date !== undefined) return date;
    if (this.mustReset(peer, code, told)) return encodeGreeting(this.roll, peer, { reset: true });
    if (!(await this.redeem(peer, code, ownEntryIn(told, peer)?.lock))) return undefined;
    this.roll.takeEntries(peer, told.roll);
    return encodeGreeting(this.roll, peer);
  }

  override join(joined: Joined): Promise<void> {
    this.roll.rejoined();
    return super.join(joined);
  }

  /** Whether it has ever made an invite. Releases up to 0.2.0 have stored only the open ones. */
  get hasInvited(): boolean {
    return this.#answersUntil > 0 || this.open().length > 0;
  }

  /** Those that are open, oldest first. */
  invites(): InviteInfo[] {
    return this.open().map(({ id, label, createdAt, expiresAt }) => ({ id, label, createdAt, expiresAt }));
  }

  /** With the time at which this node admitted each. */
  admitted(): AdmittedPeer[] {
    return this.roll
      .entries()
      .flatMap(({ at, since = at, isRemoved, ...rest }) => (isRemoved ? [] : { ...rest, admittedAt: since }));
  }

  /** Admits a peer no longer, here and on the members that hear of it; whether it was admitted by an invite. */
  async forget(peer: string): Promise<boolean> {
    const entry = this.roll.get(peer);
    if (entry === undefined || entry.isRemoved) return false;
    await this.commit(this.roll.decide(peer, true, entry.label));
    return true;
  }
}
