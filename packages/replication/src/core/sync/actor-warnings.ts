// Warns before a group has more actors than a released node accepts.
import { formatGroupId } from "@coppice/storage";
import type { Group } from "../directory/group.ts";
import type { CoreEnvironment } from "../peers/core-environment.ts";

/** The default `actorsPerGroupMax` of the releases. Their servers refuse new client actors from half of it on. */
export const RELEASED_ACTORS_MAX = 100_000;
/** The first warning comes at this many actors, and the second at twice as many. */
export const MANY_ACTORS = 40_000;

export class ActorWarnings {
  readonly #core: CoreEnvironment;
  /** The number of actors at which each group that has had a warning gets the next. */
  readonly #next = new Map<string, number>();

  constructor(core: CoreEnvironment) {
    this.#core = core;
  }

  check(group: Group): void {
    const { size } = group.vector;
    if (size < MANY_ACTORS || size < (this.#next.get(group.key) ?? 0)) return;
    this.#next.set(group.key, size < 2 * MANY_ACTORS ? 2 * MANY_ACTORS : Number.POSITIVE_INFINITY);
    const older = this.#core.peers.audience(group).filter(({ features }) => !features.has("many-actors"));
    const linked = older.length === 0 ? "" : ` (${older.length} linked, such as ${older[0]?.id})`;
    const message = `group ${formatGroupId(group.id)} has ${size} actors. Nodes of version 0.1.0${linked} stop replicating a group above their actorsPerGroupMax (default ${RELEASED_ACTORS_MAX}), and as servers refuse new writers above half of it; upgrade them, or raise that limit`;
    this.#core.notice("MANY_ACTORS", message, { group: group.id });
  }
}
