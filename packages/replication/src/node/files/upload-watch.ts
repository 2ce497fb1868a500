// The save states of single groups, for thousands of waiting uploads. Each `saveState` would look at all unsent groups in every tick.
import { type GroupId, encodeGroupId } from "@coppice/storage";
import { codeOfReason } from "../../clients/common/refusal-reasons.ts";
import { selectionOf } from "../../core/directory/selections.ts";
import { type BaseNode, openRole } from "../base-node.ts";
import type { Role } from "../role.ts";
import type { SaveState } from "../save-state.ts";
import { saveFacts, searchInTicks } from "../unsent-groups.ts";

export type UploadState = Pick<SaveState, "hasUnsent" | "obstacle" | "obstacleCode">;

interface Facts {
  readonly unsent: ReadonlySet<string>;
  readonly obstacles: ReadonlyMap<string, string>;
  readonly setAside: readonly string[];
}

/** For background work that reads a save state: unlike `subscribe`, it skips ticks while the groups are many. */
export function pollSaveState(node: BaseNode, read: () => void): () => void {
  return searchInTicks(openRole(node), read);
}

export class UploadWatch {
  readonly #node: BaseNode;
  /** With the key of the group that each waits for. */
  readonly #waiting = new Map<() => void, string>();
  /** In a tab, the facts of the last tick: it gets those of all groups at once. */
  #facts: Facts | undefined;
  #users = 0;
  #stop = (): void => {};

  constructor(node: BaseNode) {
    this.#node = node;
  }

  /** The other methods are valid until the returned function is called. Throws `CLOSED`. */
  use(): () => void {
    const role = openRole(this.#node);
    if (this.#users++ === 0) this.#start(role);
    return () => void (--this.#users === 0 && this.#stop());
  }

  #start(role: Role): void {
    this.#facts = undefined;
    this.#stop = role.driver.subscriptions.ticks.add(() => {
      this.#facts = undefined;
      if (role.driver.isClosing || this.#waiting.size === 0) return;
      const { unsent, obstacles } = this.#read(this.#waiting.values());
      for (const [wake, key] of this.#waiting) if (!unsent.has(key) || obstacles.has(key)) wake();
    });
  }

  #read(keys: Iterable<string>): Facts {
    if (this.#facts !== undefined) return this.#facts;
    const role = openRole(this.#node);
    const { unsent, obstacles, setAside = [] } = saveFacts(role, keys);
    const facts = { unsent: new Set(unsent), obstacles: new Map(obstacles), setAside };
    if (role.saveFacts !== undefined) this.#facts = facts;
    return facts;
  }

  stateOf(id: GroupId): UploadState {
    const key = encodeGroupId(id);
    const { unsent, obstacles } = this.#read([key]);
    const obstacle = obstacles.get(key);
    return {
      hasUnsent: unsent.has(key),
      ...(obstacle && { obstacle, obstacleCode: codeOfReason(obstacle) ?? "other" }),
    };
  }

  hasSetAside(below: GroupId): boolean {
    const prefix = selectionOf(below);
    return this.#read([]).setAside.some((key) => key.startsWith(prefix));
  }

  /** Calls `wake` in each tick in which a group is sent or has an obstacle; returns how to stop. */
  subscribe(id: GroupId, wake: () => void): () => void {
    this.#waiting.set(wake, encodeGroupId(id));
    return () => void this.#waiting.delete(wake);
  }
}
