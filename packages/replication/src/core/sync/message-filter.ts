import type { VersionVector } from "@coppice/crdt";
import { decodeGroupKey, formatGroupId } from "@coppice/storage";
import { type Group, refOf } from "../directory/group.ts";
import type { CoreEnvironment } from "../peers/core-environment.ts";
import type { Peer } from "../peers/peer.ts";
import { encodeMessage } from "../wire/message-codec.ts";
import type { GroupRef } from "../wire/messages.ts";

/**
 * How a message about a group is to be taken: `current`, it is of this node's epoch and type; `outdated`, of an earlier
 * epoch; `deleted`, the group is deleted in that epoch; `refused`, not at all, or only once the group is loaded.
 */
export type Standing = "current" | "outdated" | "deleted" | "refused";

/** Decides whether a peer's message about a group applies here: finds the group, compares epochs, checks the type. */
export class MessageFilter {
  /** A peer has named a group that was unknown here. */
  declare onAdded?: (group: Group) => void;
  readonly #core: CoreEnvironment;
  readonly #tell: (peer: Peer, group: Group) => void;

  /** @param tell tells a peer what is known here of a group */
  constructor(core: CoreEnvironment, tell: (peer: Peer, group: Group) => void) {
    this.#core = core;
    this.#tell = tell;
  }

  /** The group that a peer names. It is added when it is unknown here, `exists` at the peer, and may be replicated. */
  find(ref: GroupRef, exists: boolean): Group | undefined {
    const known = this.#core.groups.get(ref.key);
    // What is kept on the disk and not replicated now takes no part.
    if (known !== undefined && !this.#core.selection.replicates(ref.key)) return undefined;
    if (known !== undefined || !exists || ref.epoch === 0) return known;
    const group = this.#core.add(decodeGroupKey(ref.key), ref);
    if (group !== undefined) this.onAdded?.(group);
    return group;
  }

  /**
   * How a message about a group is to be taken, after this node has followed the peer into a later epoch. When the group
   * must be loaded before that, `again` is called afterwards. `theirs`: what the peer knows of the group, if it said so.
   */
  standing(peer: Peer, group: Group, ref: GroupRef, again: () => void, theirs?: VersionVector): Standing {
    if (theirs === undefined && this.#core.unseen.firstWrites(group, ref) !== undefined && !group.isEmpty) {
      // The peer's vector decides what becomes of them.
      this.#tell(peer, group);
      return "refused";
    }
    if (group.epoch < ref.epoch && !this.#core.enterEpoch(group, ref, theirs ?? announced(peer, ref))) {
      this.#core.load(group, again);
      return "refused";
    }
    if (group.epoch > ref.epoch) return "outdated";
    if (group.phase === "deleted") return "deleted";
    return this.#isSameType(peer, group, ref) ? "current" : "refused";
  }

  /**
   * The group into which events or a state of a peer go; undefined when they are not taken. A peer that sent them for an
   * epoch that is over is told so. When the group must be loaded first, `again` is called afterwards.
   */
  groupFor(peer: Peer, ref: GroupRef, again: () => void): Group | undefined {
    const group = this.find(ref, true);
    if (group === undefined) return undefined;
    const standing = this.standing(peer, group, ref, again);
    if (standing === "outdated" || standing === "deleted") this.#tell(peer, group);
    return standing === "current" ? group : undefined;
  }

  /** Whether a peer's type for a group is ours. If not, both sides are told, and nothing is merged. */
  #isSameType(peer: Peer, group: Group, ref: GroupRef): boolean {
    if (group.typeName === ref.type) return true;
    this.onConflict(peer, ref);
    peer.post(encodeMessage({ kind: "conflict", group: refOf(group) }));
    return false;
  }

  /** A peer has the group with another type. */
  onConflict(peer: Peer, ref: GroupRef): void {
    const ours = this.#core.groups.get(ref.key)?.typeName ?? "unknown";
    const message = `group ${formatGroupId(decodeGroupKey(ref.key))} is of type ${ours} here and ${ref.type} there; delete it on one side`;
    this.#core.watch.differences?.conflicts(peer, ref);
    this.#core.notice("TYPE_CONFLICT", message, { peer: peer.id, group: decodeGroupKey(ref.key) });
  }

  /** Whether a group would have too many actors: then it pauses as a whole, since skipping some would split replicas. */
  isFull(group: Group, actors: number): boolean {
    const max = this.#core.limits.actorsPerGroupMax;
    if (actors <= max) return false;
    if (!group.isPaused) {
      this.#core.notice(
        "LIMIT_EXCEEDED",
        `group ${formatGroupId(group.id)} would have ${actors} actors, over ${max}; it accepts no more events`,
        { group: group.id },
      );
    }
    group.isPaused = true;
    return true;
  }
}

/** The vector with which a peer has announced a restore, before the state or the events that this node has then requested. */
function announced({ requests }: Peer, { key, epoch }: GroupRef): VersionVector | undefined {
  const message = requests.restored.get(key);
  return message?.group.epoch === epoch && "vector" in message ? message.vector : undefined;
}
