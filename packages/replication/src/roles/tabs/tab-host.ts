// A handle of a group in a tab: reads and writes are local, and whatever needs peers is a call to the holder.
import type { AnyCrdtType } from "@coppice/crdt";
import { abortable } from "@coppice/storage/basics";
import type { Issued } from "../../core/group/incarnation.ts";
import { writeNumber } from "../../clients/common/write-ids.ts";
import type { Outcome } from "../../clients/rebase/write-notes.ts";
import type { Level } from "../../core/wire/messages.ts";
import { ReplicationError, writeRefused } from "../../error.ts";
import type { Driver } from "../../node/driver.ts";
import { type SignalOptions, checkSignal } from "../../basics/option-checks.ts";
import { GroupHost, type HostEnvironment, type ReadBarrierOptions } from "../../node/replica/group-host.ts";
import type { PresenceEnvironment } from "../../node/replica/presence.ts";
import type { Acknowledgement, MutateOptions } from "../../node/replica/write.ts";
import type { PeerId } from "../../transport.ts";
import type { WaitOptions } from "../../basics/waiting.ts";
import type { GroupCopy } from "./group-copy.ts";
import type { HolderLink } from "./holder-link.ts";
import type { HolderStatus } from "./messages.ts";

type TabHostEnvironment = Driver & {
  readonly link: HolderLink;
  readonly holder: HolderStatus;
  readonly resets: number;
  releaseUnused(): void;
};

export class TabHost extends GroupHost {
  readonly #copy: GroupCopy;
  readonly #key: string;
  readonly #driver: TabHostEnvironment;

  constructor(copy: GroupCopy, type: AnyCrdtType, driver: TabHostEnvironment, environment: HostEnvironment) {
    super(copy.group, type, driver.core, environment, driver.subscriptions);
    this.#copy = copy;
    this.#key = copy.group.key;
    this.#driver = driver;
  }

  override get access(): Level | undefined {
    return this.#copy.level;
  }

  override watchAccess(fn: (level: Level) => void): () => void {
    return this.#copy.accessWatchers.add(fn);
  }

  override presence(): PresenceEnvironment {
    return {
      set: (state, user) => {
        if (state !== undefined) this.engine();
        this.#copy.setPresence(state, user);
      },
      states: () => this.#copy.presence(),
      watch: (fn) => this.#copy.presenceWatchers.add(fn),
    };
  }

  override broadcast(message: Uint8Array): boolean {
    // Without peers this only checks the level and the rate.
    if (!super.broadcast(message)) return false;
    this.#driver.link.post("broadcast", [this.#key, message.slice(), this.#copy.origin, this.isRoutine]);
    return true;
  }

  override watchBroadcasts(fn: (message: Uint8Array, origin: PeerId) => void): () => void {
    return this.#copy.broadcastWatchers.add(fn);
  }

  protected override committed(sync: boolean, signal: AbortSignal | undefined): Acknowledgement | undefined {
    const own = super.committed(sync, signal);
    const isNew = own !== undefined && this.#copy.hasUnstored;
    const { resets } = this.#driver;
    const { hasFailed } = this.#driver.holder.save;
    const wait = async (): Promise<void> => {
      await own?.wait();
      // The holder may not have taken the write.
      if (own && resets !== this.#driver.resets) {
        await abortable(this.#driver.committed(), signal);
        this.#driver.core.pipeline.check();
      }
      // The holder also passes on the events of a commit that has failed. It confirms a write only if all of its group is stored.
      if (hasFailed && !isNew) await this.#driver.link.call("node", ["sync", undefined, {}], signal);
    };
    return own || hasFailed ? { wait } : undefined;
  }

  protected override checkStored(): void {
    super.checkStored();
    if (this.#driver.holder.save.hasFailed) throw new ReplicationError("STORAGE_FAILED", "the storage refuses writes");
  }

  override acknowledgeAgain(event: Issued, { signal, ...options }: MutateOptions, isPast = false): Promise<void> {
    const call = (asked: Issued): Promise<void> =>
      this.#driver.link.call("acknowledge", [this.#key, asked, options, isPast], signal);
    // The holder takes an earlier event that it lacks for a refused one.
    if (isPast) return this.#subscribed(abortable(this.#driver.committed(), signal).then(() => call(event)));
    const { awaited, group } = this.#copy;
    let settle: (outcome: Outcome) => void;
    const answered = new Promise<void>((resolve, reject) => {
      settle = (outcome) => {
        if (outcome !== undefined && "actor" in outcome) {
          if (writeNumber(outcome) !== writeNumber(event)) call(outcome).then(resolve, reject);
        } else if (outcome?.omit === "void") resolve();
        // Until the holder has stored the state that this tab has set aside, a crash would lose the write without a trace.
        else void this.#driver.committed().then(() => reject(writeRefused(group.id, outcome?.reason)));
      };
      awaited.set(settle, event);
      call(event).then(resolve, reject);
    });
    return this.#subscribed(answered.finally(() => awaited.delete(settle)));
  }

  override async synced(options: SignalOptions = {}): Promise<void> {
    await this.#read(this.#driver.link.call("synced", [this.#key], checkSignal("synced", options)));
  }

  override async atLeast(token: string, { signal, ...options }: WaitOptions = {}): Promise<void> {
    this.engine();
    await this.#read(this.#driver.link.call("atLeast", [this.#key, token, options], signal));
  }

  override async readBarrier({ signal, ...options }: ReadBarrierOptions, due?: readonly string[]): Promise<void> {
    this.engine();
    await this.#read(this.#driver.link.call("readBarrier", [this.#key, options, due], signal));
  }

  /** Throws `STORAGE_FAILED` if what the holder has received is not in this tab yet. */
  async #read(call: Promise<void>): Promise<void> {
    await this.#subscribed(call);
    if (this.#copy.postponed.length > 0) this.checkStored();
  }

  /** Keeps the subscription until a call is over, also when the handle is closed before. */
  #subscribed(call: Promise<void>): Promise<void> {
    this.#copy.calls++;
    return call.finally(() => this.#copy.calls--);
  }

  override release(): void {
    super.release();
    this.#driver.releaseUnused();
  }
}
