// Checks the calls of `Replica.take` on a member, and passes those of each group to one seller.
import type { AnyCrdtType } from "@coppice/crdt";
import { formatGroupId } from "@coppice/storage";
import { checkAborted } from "@coppice/storage/basics";
import { invalid } from "../../../basics/option-checks.ts";
import { type WaitOptions, checkWait } from "../../../basics/waiting.ts";
import type { Group } from "../../../core/directory/group.ts";
import { ReplicationError, closed } from "../../../error.ts";
import { Replica } from "../../../node/replica/replica.ts";
import type { Role } from "../../../node/role.ts";
import type { Authors } from "../history/authors.ts";
import { type Marking, Seller } from "./seller.ts";

export class Sales {
  readonly #role: Role;
  readonly #authors: () => Authors | undefined;
  /** Of the groups with pending calls. */
  readonly #sellers = new Map<Group, Seller>();

  constructor(role: Role, authors: () => Authors | undefined) {
    this.#authors = authors;
    this.#role = role;
  }

  take(group: Group, type: AnyCrdtType, amount: number, options: WaitOptions, token?: string): Promise<boolean> {
    const deadline = checkWait("take", options);
    this.#check(group, type, amount);
    checkAborted(deadline.signal);
    return (this.#sellers.get(group) ?? this.#open(group, type)).take(amount, deadline, token);
  }

  #open(group: Group, type: AnyCrdtType): Seller {
    const mark: Marking = (token, write) => {
      const authors = this.#authors();
      return token === undefined || authors === undefined ? write() : authors.record({ token }, group, write);
    };
    // A buyer may close its handle while the seller still has to give back.
    const seller = new Seller(new Replica(type, this.#role.host(group, type)), mark, () => this.#sellers.delete(group));
    this.#sellers.set(group, seller);
    return seller;
  }

  #check(group: Group, type: AnyCrdtType, amount: number): void {
    const role = this.#role;
    if (type.name !== "pncounter")
      throw invalid(`take needs a pncounter, but group ${formatGroupId(group.id)} is a ${type.name}`);
    if (!Number.isSafeInteger(amount) || amount < 1)
      throw invalid(`the amount of take must be a positive integer, not ${String(amount)}`);
    if (role.isClosing === true) throw closed();
    // This member counts for the majority, so it must keep its sales as its peers do.
    if (role.storageOf(group).sync && role.driver.core.durabilityOf(group) !== "snapshot") return;
    const message = `take needs a journal on stable storage, and group ${formatGroupId(group.id)} has none: use a storage on disk, and durability "log" or "sync"`;
    throw new ReplicationError("ACK_UNAVAILABLE", message);
  }

  interrupt(reason: Error): void {
    for (const seller of this.#sellers.values()) seller.interrupt(reason);
  }
}
