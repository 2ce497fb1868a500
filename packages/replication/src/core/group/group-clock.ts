import { HybridClock, type HybridTime } from "@coppice/crdt";

/**
 * A group's clock. It also advances for a write that changes nothing or is rolled back, and for each look at a live document.
 * So states are dated by `lastEvent`: with a later date, a restore could not use them for the time in between.
 */
export class GroupClock extends HybridClock {
  lastEvent: HybridTime = this.last;

  override observe(time: HybridTime): void {
    super.observe(time);
    if (time > this.lastEvent) this.lastEvent = time;
  }
}
