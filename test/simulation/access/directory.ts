// A member's data directory, as far as collection needs it: the groups, the known members and the lineage.
import type { Host } from "./host.ts";
import type { ModelStore } from "./model-store.ts";

export class Directory {
  readonly store: ModelStore;
  members: readonly string[] = [];
  processes: readonly string[] = [];
  /** Whether the last process on it closed cleanly. */
  isClosed = false;

  constructor(store: ModelStore) {
    this.store = store;
  }

  copy(): Directory {
    const { members, processes, isClosed } = this;
    return Object.assign(new Directory(this.store.clone()), { members, processes, isClosed });
  }

  /** As a member does at its start. */
  open({ core, incarnation }: Host): void {
    const { known, lineage } = core.join().collection;
    known.restore(this.members, (members) => (this.members = members));
    lineage.restore(incarnation, { vouched: this.processes, isClosed: this.isClosed }, (all) => (this.processes = all));
  }
}
