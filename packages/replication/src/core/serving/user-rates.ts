import type { Client } from "./client.ts";

const MINUTE_MS = 60_000;

/** A rate limit for each user, which outlives links. A user's meter is dropped after a minute without use. */
export class UserRates<Meter> {
  readonly #create: () => Meter;
  /** The longest unused first. */
  readonly #meters = new Map<string, { readonly meter: Meter; readonly usedAt: number }>();

  constructor(create: () => Meter) {
    this.#create = create;
  }

  /** Counts against each user of the client, so that adding a credential does not lift the limit. */
  take(client: Client, now: number, take: (meter: Meter) => boolean): boolean {
    for (const [user, { usedAt }] of this.#meters) {
      if (now - usedAt < MINUTE_MS) break;
      this.#meters.delete(user);
    }
    return client.login.rights.every(({ user }) => {
      const meter = this.#meters.get(user.id)?.meter ?? this.#create();
      this.#meters.delete(user.id);
      this.#meters.set(user.id, { meter, usedAt: now });
      return take(meter);
    });
  }
}
