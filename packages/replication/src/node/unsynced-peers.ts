// Remembers, across restarts, the peers whose confirmations need not have meant stable storage.
import type { BaseGroupStorage } from "@coppice/storage";
import { decodeJson, encodeJson } from "../basics/bytes.ts";
import { writeSecret } from "../basics/secrets.ts";
import type { Core } from "../core/core.ts";
import type { Peer } from "../core/peers/peer.ts";
import type { PeerId } from "../transport.ts";

/** A list of peer ids, as JSON. */
const FILE = "unsynced-peers";
const PEERS_MAX = 100;

/** A part of the driver. */
interface UnsyncedEnvironment {
  readonly core: Core;
  readonly storage: BaseGroupStorage;
  readonly isClient: boolean;
}

/**
 * A peer is listed from when it announces that it does not sync all, until it announces the opposite. While the list is empty, every
 * confirmed write is on stable storage, so a node may remove its copy without a link. Only nodes that select groups keep the list.
 */
export class UnsyncedPeers {
  readonly #environment: UnsyncedEnvironment;
  #list: Promise<readonly PeerId[]> | undefined;

  constructor(environment: UnsyncedEnvironment) {
    this.#environment = environment;
  }

  async isEmpty(): Promise<boolean> {
    return (await this.#read()).length === 0;
  }

  announced(peer: Peer): void {
    if (this.#environment.core.selection.isPartial && peer.isLasting && peer.syncsAll !== undefined)
      this.#list = this.#update(peer);
  }

  async #update({ id, syncsAll }: Peer): Promise<readonly PeerId[]> {
    const former = await this.#read();
    // A client compares its confirmed writes with each new server, so only its last server counts.
    const others = this.#environment.isClient ? [] : former.filter((other) => other !== id);
    const list = (syncsAll === true ? others : [...others, id].slice(-PEERS_MAX)).toSorted();
    // A failing storage is reported by its commits, and stores no confirmation either.
    if (list.join() !== former.join())
      await writeSecret(this.#environment.storage, FILE, encodeJson(list)).catch(() => {});
    return list;
  }

  /** A list that cannot be read counts as one with an unknown peer. */
  #read(): Promise<readonly PeerId[]> {
    return (this.#list ??= this.#environment.storage
      .readSecret(FILE)
      .then((bytes) => (bytes === undefined ? [] : [...(decodeJson(bytes) as PeerId[])]))
      .catch(() => [""]));
  }
}
