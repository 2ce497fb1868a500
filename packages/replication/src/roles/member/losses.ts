// Decides when a loss that the storage has recorded is no longer reported.
import type { LossRecord } from "@coppice/storage";
import { countGroups } from "../../core/directory/directory-queries.ts";
import type { Membership } from "../../core/membership/membership.ts";
import { isWhole } from "../../core/membership/survey.ts";
import type { Driver } from "../../node/driver.ts";
import { activate } from "../../node/groups.ts";
import type { PeerId } from "../../transport.ts";
import type { Condition } from "./condition.ts";
import { damageOf, damagedGroups } from "./group-conditions.ts";

export class Losses {
  readonly #driver: Driver;
  readonly #membership: Membership;
  readonly #missing: () => readonly PeerId[];
  #reviewing: Promise<void> | undefined;

  constructor(driver: Driver, membership: Membership, missing: () => readonly PeerId[]) {
    this.#driver = driver;
    this.#membership = membership;
    this.#missing = missing;
  }

  *conditions(): Generator<Condition> {
    const all = this.#records().map(({ losses }) => losses);
    if (all[0] === undefined) return;
    const groups = all.flatMap((losses) => losses.groups).slice(0, 1000);
    const message = `the storage may have lost writes: ${all[0].reasons[0]}`;
    yield { kind: "damaged", damage: "lost", message, blocksReadiness: false, ...(groups.length > 0 && { groups }) };
  }

  /** Ends the losses that a comparison has covered. After a failure they stay, and the next call tries again. */
  review(): Promise<void> {
    return (this.#reviewing ??= this.#review()
      .catch(() => {})
      .finally(() => (this.#reviewing = undefined)));
  }

  async acknowledge(signal: AbortSignal | undefined): Promise<void> {
    const driver = this.#driver;
    driver.core.pipeline.check();
    for (const group of damagedGroups(driver.core).filter((one) => damageOf(one) === "incomplete")) {
      await activate(driver, group, signal);
      if (group.engine !== undefined) group.engine.degraded = false;
      driver.core.pipeline.repaired(group);
    }
    await this.#clear(this.#records(), "was acknowledged");
  }

  #records(): LossRecord[] {
    return (this.#driver.storage.lossRecords?.() ?? []).filter(({ losses }) => losses.reasons.length > 0);
  }

  async #review(): Promise<void> {
    for (const record of this.#records()) {
      if (record.losses.witnesses === undefined) record.setWitnesses(this.#membership.known.lasting());
      await record.flush();
      if (this.#isCompared(record.losses.witnesses ?? []))
        await this.#clear([record], "was compared with the other members");
    }
  }

  /** A member that joined after the loss may have copied from this one, and a missing one may have the only other copy. */
  #isCompared(witnesses: readonly PeerId[]): boolean {
    const { survey } = this.#membership;
    const sources = survey.sources().filter((peer) => isWhole(peer) && witnesses.includes(peer.id));
    const { core, options } = this.#driver;
    const isCovered = (domain: string): boolean =>
      options.domains?.includes(domain) !== false && sources.some((peer) => peer.isInterestedIn(domain));
    if (sources.length === 0 || this.#missing().length > 0) return false;
    if ([...core.peers.values()].some(({ canStore }) => !canStore)) return false;
    // A domain may have been lost whole, so the groups that are left do not say which domains to cover.
    const coversAll = options.domains?.every(isCovered) ?? sources.some(({ hello }) => hello?.domains === undefined);
    if (!coversAll || ![...countGroups(core.groups).keys()].every(isCovered)) return false;
    survey.hasten();
    survey.update();
    return survey.isLevel;
  }

  async #clear(records: readonly LossRecord[], how: string): Promise<void> {
    const driver = this.#driver;
    // What the peers have supplied must be on stable storage first.
    await driver.settled();
    await driver.storage.sync();
    for (const record of records) {
      const { reasons, groups } = record.losses;
      await record.clear();
      driver.options.logger.info({ event: "loss-cleared", groups }, `a loss ${how}: ${reasons[0]}`);
    }
  }
}
