// Invariant 1: a read gives the model's state, or fails.
import type { GroupId, Node } from "coppice";
import { isDeepStrictEqual } from "node:util";
import { LOG, MAP, PARTS, type Shop } from "./shop.ts";
import { type Member, SKEW_MS, type World } from "./world.ts";

/** A true time around which nobody has written to the shop, and the members that were linked then. */
export interface Checkpoint {
  readonly at: number;
  readonly shop: Shop;
  readonly present: readonly Member[];
}

interface LogWrite {
  readonly at: number;
  /** The keys that its writer had. */
  readonly follows: readonly string[];
  /** The true time from which each member is known to have stored it. */
  readonly storedAt: Map<Member, number>;
}

export class Model {
  readonly checkpoints: Checkpoint[] = [];
  readonly log: Map<string, LogWrite> = new Map();
  readonly #world: World;

  constructor(world: World) {
    this.#world = world;
  }

  /** Call with keys that a member has on stable storage. */
  stored(member: Member, keys: readonly string[]): void {
    for (const key of keys) {
      const { storedAt } = this.log.get(key) as LogWrite;
      if (!storedAt.has(member)) storedAt.set(member, Date.now());
    }
  }

  /** Undefined for a time that is out of reach. */
  async #read(member: Member, id: GroupId, at: number, absent: unknown): Promise<unknown> {
    try {
      const value: unknown = await (member.node as Node).history.read(id, { at, ...(id === LOG && { type: MAP }) });
      this.#world.count("read", `${member.name} ${String(id)} at ${new Date(at).toISOString()}`);
      return typeof value === "object" ? { ...value } : value;
    } catch (error) {
      const { code, message } = error as { code?: string; message: string };
      if (code === "UNKNOWN_GROUP" || code === "GROUP_DELETED") return absent;
      if (code !== "OUT_OF_REACH") throw error;
      this.#world.count(
        /gap|lacks/.test(message) ? "read in a gap" : "read before the history",
        `${member.name}: ${message}`,
      );
      return undefined;
    }
  }

  async checkShop(member: Member, { at, shop }: Checkpoint): Promise<void> {
    for (const [name, id] of PARTS) {
      const value = await this.#read(member, id, at, "absent");
      if (value !== undefined && !isDeepStrictEqual(value, shop[name]))
        this.#world.violate(
          1,
          `${member.name} reads ${name} at ${new Date(at).toISOString()} as ${JSON.stringify(value)}, not ${JSON.stringify(shop[name])}`,
        );
    }
  }

  /** @param isHealed whether all members are linked, have converged, and have all their history */
  async checkLog(member: Member, at: number, isHealed: boolean): Promise<void> {
    const value = (await this.#read(member, LOG, at, {})) as Record<string, string> | undefined;
    if (value === undefined) return;
    const violate = (what: string): void =>
      this.#world.violate(1, `the log of ${member.name} at ${new Date(at).toISOString()} ${what}`);
    for (const [key, { at: writtenAt, follows, storedAt }] of this.log) {
      const isDue =
        (storedAt.get(member) ?? Infinity) < at - SKEW_MS ||
        (isHealed && storedAt.size > 0 && writtenAt < at - SKEW_MS);
      if (!(key in value) && isDue) return violate(`lacks ${key}`);
      if (key in value && writtenAt > at + SKEW_MS) return violate(`has the later ${key}`);
      if (key in value && !follows.every((other) => other in value))
        return violate(`has ${key} without what it follows`);
    }
  }
}
