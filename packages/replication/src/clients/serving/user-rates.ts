import { Bucket } from "../../core/peers/peer-meter.ts";
import type { User } from "../access/permissions/rules.ts";

const MINUTE_MS = 60_000;

/** Counts against the user of each credential, so that adding one does not lift the limit. False above the limit. */
export type UserRate<What = void> = (credentials: readonly { readonly user: User }[], what: What) => boolean;

/** A rate limit for each user, which outlives links. A user's meter is dropped after a minute without use. */
export function userRate<Meter, What>(
  clock: { now(): number },
  create: () => Meter,
  take: (meter: Meter, now: number, what: What) => boolean,
): UserRate<What> {
  /** The longest unused first. */
  const meters = new Map<string, { readonly meter: Meter; readonly usedAt: number }>();
  return (credentials, what) => {
    const now = clock.now();
    for (const [user, { usedAt }] of meters) {
      if (now - usedAt < MINUTE_MS) break;
      meters.delete(user);
    }
    return credentials.every(({ user }, index) => {
      if (credentials.findIndex((each) => each.user.id === user.id) < index) return true;
      const meter = meters.get(user.id)?.meter ?? create();
      meters.delete(user.id);
      meters.set(user.id, { meter, usedAt: now });
      return take(meter, now, what);
    });
  };
}

/** Takes so many at once. With 0 it only asks whether one could be taken, and a negative number gives some back. */
export function perMinute(clock: { now(): number }, count: number): UserRate<number> {
  const create = (): Bucket => new Bucket(count / MINUTE_MS, count);
  return userRate(clock, create, (bucket, now, taken) => {
    if (!bucket.take(taken || 1, now)) return false;
    if (taken === 0) bucket.charge(-1);
    return true;
  });
}
