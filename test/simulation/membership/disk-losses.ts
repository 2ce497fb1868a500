// The ways in which a member of a membership world loses data and can know it.
import { doubtStoredVote } from "@coppice/replication/internal";
import { createGroupStore, exportGroups, importGroups } from "@coppice/storage";
import { SimulatedDisk } from "@coppice/storage/testing";
import type { Random } from "../random.ts";
import type { Site } from "./site.ts";

const KINDS = ["restore", "restore in place", "reported loss", "reported loss", "empty disk"] as const;

export class DiskLosses {
  readonly #random: Random;
  readonly #backups = new Map<Site, SimulatedDisk>();

  constructor(random: Random) {
    this.#random = random;
  }

  backUp(site: Site): void {
    this.#backups.set(site, site.disk.clone());
  }

  /** Returns the groups of a stopped member to its last backup, or to nothing. Its small files stay, except on an empty disk. */
  async damage(site: Site): Promise<(typeof KINDS)[number]> {
    const kind = this.#random.pick(KINDS);
    const [present, backup] = [site.disk, (this.#backups.get(site) ?? new SimulatedDisk()).clone()];
    [site.stored, site.acknowledged] = [new Map(), new Map()];
    site.disk = kind === "restore" || kind === "empty disk" ? new SimulatedDisk() : backup;
    if (kind === "empty disk") return kind;
    site.disk.secrets.clear();
    for (const [name, bytes] of present.secrets) site.disk.secrets.set(name, bytes);
    await using store = createGroupStore(site.disk.backend(), { compression: "none" });
    await using source = createGroupStore((kind === "restore" ? backup : present).backend());
    await Promise.all([store.open(), source.open()]);
    if (kind === "restore") {
      await importGroups(store, exportGroups(source));
      return kind;
    }
    // With the present node record, only the mark or the report reveals what has happened.
    const record = await source.readNode();
    if (record !== undefined) await store.writeNode(record);
    if (kind === "restore in place") await doubtStoredVote(store);
    else await store.lossRecords?.()[0]?.add([{ id: undefined, reason: "simulated: a file of the engine is damaged" }]);
    return kind;
  }
}
