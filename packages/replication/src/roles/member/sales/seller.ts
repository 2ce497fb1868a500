/**
 * Sells from one `pnCounter` through a majority of the members.
 *
 * A round decrements for all buyers that wait, has a majority store that, and then reads from a majority. It sells only as much as
 * leaves the value at 0 or above, and increments by the rest. Of all rounds that sell, the one whose read begins last sees the
 * decrements of all others. So the sales never exceed the increments.
 *
 * Only the process that has decremented gives back, once, and only to a state that has the decrement.
 */
import type { PnCounterMutator, PnCounterView } from "@coppice/crdt";
import { domainOf, encodeGroupId, formatGroupId } from "@coppice/storage";
import { nextTurn } from "@coppice/storage/basics";
import { pause, waitFor } from "../../../basics/waiting.ts";
import type { Issued } from "../../../core/group/incarnation.ts";
import { ReplicationError } from "../../../error.ts";
import type { GroupHost } from "../../../node/replica/group-host.ts";
import { Replica } from "../../../node/replica/replica.ts";
import type { MutateOptions } from "../../../node/replica/write.ts";
import type { Deadline } from "../../../node/role.ts";

/** The waits of a round know whom they await, so their timeout comes before that of a buyer. */
const GRACE_MS = 50;
/** The pause after a collision is at most 2 to this power times the length of the round. */
const DOUBLINGS_MAX = 4;
const GIVE_BACK_AGAIN_MS = 1000;

/** Runs a write, for which the history names the token. */
export type Marking = <Result>(token: string | undefined, write: () => Result) => Result;

interface Order {
  readonly token: string | undefined;
  readonly amount: number;
  /** On the clock of `performance.now`. */
  readonly endsAt: number;
  /** Also removes the order from those that wait. */
  readonly end: (verdict: boolean | Error) => void;
}

/** A decrement, of which `amount` is neither sold nor given back. */
interface Reservation extends Issued {
  readonly token: string | undefined;
  readonly epoch: number;
  amount: number;
}

export class Seller {
  readonly #stock: Replica<number, PnCounterMutator, PnCounterView>;
  readonly #host: GroupHost;
  readonly #mark: Marking;
  readonly #onIdle: () => void;
  /** In the order of the calls. */
  readonly #orders = new Set<Order>();
  readonly #reservations = new Set<Reservation>();
  #isServing = false;
  /** Whether the last round has just heard from a majority. The next one then need not test whether one is reachable. */
  #hasMajority = false;
  #collisions = 0;

  /** @param stock a handle that only this seller uses, and that it closes when it calls `onIdle` */
  constructor(stock: Replica<number, PnCounterMutator, PnCounterView>, mark: Marking, onIdle: () => void) {
    this.#mark = mark;
    this.#stock = stock;
    this.#host = Replica.host(stock as Replica<unknown, unknown>);
    this.#onIdle = onIdle;
  }

  /** See `Replica.take`. */
  async take(amount: number, { timeoutMs, signal }: Deadline, token?: string): Promise<boolean> {
    let isSold = false;
    const begin = (done: (failure?: Error) => void): (() => void) => {
      const end = (verdict: boolean | Error): void => {
        isSold = verdict === true;
        done(typeof verdict === "boolean" ? undefined : verdict);
      };
      const order = { token, amount, endsAt: performance.now() + timeoutMs, end };
      this.#orders.add(order);
      if (!this.#isServing) void this.#serve();
      return () => void this.#orders.delete(order);
    };
    const late = (): Error => {
      const cause = this.#collisions > 0 ? "buyers at other members compete for the rest" : "no majority has answered";
      return this.#timedOut(`${cause} within ${timeoutMs} ms${this.#collisions > 0 ? "" : this.#awaited()}`);
    };
    const { environment } = this.#host;
    await waitFor({ environment, timeoutMs: Math.min(timeoutMs + GRACE_MS, 2 ** 31 - 1), signal, begin, late });
    return isSold;
  }

  /** Fails all calls, and gives back what they have reserved, before it returns. */
  interrupt(reason: Error): void {
    for (const order of this.#orders) order.end(reason);
    this.#giveAllBack();
  }

  async #serve(): Promise<void> {
    this.#isServing = true;
    const { environment } = this.#host;
    // Buyers that call in the same turn share a round, also those that the last round has just served.
    await nextTurn();
    while (!environment.isStopped && this.#orders.size + this.#reservations.size > 0) {
      const orders = [...this.#orders];
      try {
        if (orders.length > 0) await this.#round(orders);
        else await pause(environment, GIVE_BACK_AGAIN_MS, undefined);
      } catch (error) {
        this.#hasMajority = false;
        const failure = this.#explain(error as Error);
        // A buyer that did not fit into the round may have time left.
        const limit = (error as ReplicationError).code === "TIMEOUT" ? performance.now() + GRACE_MS : Infinity;
        for (const order of this.#open(orders)) if (order.endsAt < limit) order.end(failure);
      }
      this.#giveAllBack();
      await nextTurn();
    }
    this.#onIdle();
    this.#stock.close();
  }

  async #round(orders: readonly Order[]): Promise<void> {
    const stock = this.#stock;
    // Only a read that began after a call can refuse it.
    if (!this.#hasMajority || orders.some(({ amount }) => amount > stock.value())) {
      await this.#read(orders);
      for (const order of this.#open(orders)) if (order.amount > stock.value()) order.end(false);
    }
    const batch = fitting(this.#open(orders), stock.value());
    if (batch.length === 0) return;
    const [amount, epoch, began] = [sumOf(batch), this.#host.epoch, performance.now()];
    const token = tokenOf(batch);
    const write = this.#mark(token, () => stock.mutate((counter) => counter.decrement(amount), stored(batch)));
    const reservation = { ...(this.#host.engine().latest[0] as Issued), token, epoch, amount };
    this.#reservations.add(reservation);
    await write;
    await this.#read(batch);
    if (!this.#holds(reservation)) throw this.#replaced();
    // A buyer that has given up gets nothing, so its amount is free for the others.
    const served = fitting(this.#open(batch), stock.value() + reservation.amount);
    reservation.amount -= sumOf(served);
    for (const order of served) order.end(true);
    const collided = this.#open(batch);
    if (collided.length === 0) return void (this.#collisions = 0);
    const pauseMs = Math.random() * (performance.now() - began + 1) * 2 ** Math.min(this.#collisions++, DOUBLINGS_MAX);
    // Of the members that collide, the last one to read must see all returns. Otherwise all could refuse their buyers.
    await this.#giveBack(reservation, stored(collided));
    await pause(this.#host.environment, pauseMs, undefined);
  }

  async #read(orders: readonly Order[]): Promise<void> {
    await this.#stock.readBarrier({ from: "majority", timeoutMs: timeLeft(orders) });
    this.#hasMajority = true;
  }

  #open(orders: readonly Order[]): Order[] {
    return orders.filter((order) => this.#orders.has(order));
  }

  #holds({ epoch, actor, seq }: Reservation): boolean {
    return this.#host.epoch === epoch && this.#host.engine().vector.covers(actor, seq);
  }

  /** If this throws, the reservation stays. */
  #giveBack(reservation: Reservation, options?: MutateOptions): Promise<void> | undefined {
    const { token, amount } = reservation;
    const isOwed = amount > 0 && this.#holds(reservation);
    const increment = (): Promise<void> => this.#stock.mutate((counter) => counter.increment(amount), options);
    const write = isOwed ? this.#mark(token, increment) : undefined;
    reservation.amount = 0;
    this.#reservations.delete(reservation);
    return write;
  }

  #giveAllBack(): void {
    for (const reservation of this.#reservations) {
      try {
        void this.#giveBack(reservation);
      } catch {
        // The node takes no writes at present, for example because its disk is full. `#serve` tries again.
      }
    }
  }

  /** The errors of a write say that it stays applied, but a reservation is given back. */
  #explain(error: Error): Error {
    if (!(error instanceof ReplicationError)) return error;
    if (error.code === "TIMEOUT") return this.#timedOut(error.message.replace("; the write stays applied", ""));
    if (error.code !== "APPLIED_NOT_DURABLE") return error;
    const message = `${this.#nothingTaken()}: this node could not store the sale; repair its storage, or use another member`;
    return new ReplicationError("STORAGE_FAILED", message, { cause: error.cause });
  }

  /** For a buyer whose time ends before that of the round. */
  #awaited(): string {
    const { environment, id } = this.#host;
    try {
      const voters = environment.voters?.({ id, key: encodeGroupId(id), domain: domainOf(id) }, "majority")?.voters;
      return voters === undefined ? "" : `; ${voters.explain([])}`;
    } catch (error) {
      return `; ${(error as Error).message}`;
    }
  }

  #timedOut(cause: string): ReplicationError {
    return new ReplicationError("TIMEOUT", `${this.#nothingTaken()}: ${cause}; try again`);
  }

  #replaced(): ReplicationError {
    return new ReplicationError("GROUP_DELETED", `${this.#nothingTaken()}: it was deleted or restored during the call`);
  }

  #nothingTaken(): string {
    return `nothing was taken from group ${formatGroupId(this.#host.id)}`;
  }
}

/** Earlier orders come first. One that is too large does not block the later ones. */
function fitting(orders: readonly Order[], available: number): Order[] {
  let left = available;
  return orders.filter(({ amount }) => amount <= left && (left -= amount) >= 0);
}

/** One event serves all orders of a round, and has one author. */
function tokenOf(orders: readonly Order[]): string | undefined {
  const token = orders[0]?.token;
  return orders.every((order) => order.token === token) ? token : "several buyers";
}

function sumOf(orders: readonly Order[]): number {
  return orders.reduce((sum, { amount }) => sum + amount, 0);
}

/** A round lasts as long as its most patient buyer waits. */
function timeLeft(orders: readonly Order[]): number {
  const endsAt = orders.reduce((latest, order) => Math.max(latest, order.endsAt), 0);
  return Math.max(0, Math.round(endsAt - performance.now()));
}

function stored(orders: readonly Order[]): MutateOptions {
  return { ack: { replicas: "majority", durable: true }, timeoutMs: timeLeft(orders) };
}
