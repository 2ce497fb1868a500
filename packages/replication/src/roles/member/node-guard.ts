// Applies the options `checks` and `onWrite` to the writes of users, for links and gateways.
import type { Dot } from "@coppice/crdt";
import { callBack } from "../../basics/callbacks.ts";
import type { UserWrite } from "../../clients/access/permissions/check.ts";
import type { Group } from "../../core/directory/group.ts";
import { WriteGuard } from "../../clients/serving/write-guard.ts";
import { previews } from "../../clients/access/permissions/previews.ts";
import type { Driver } from "../../node/driver.ts";
import type { FeedObserver } from "./feed-observer.ts";
import type { Fleet } from "./fleet.ts";

const ATTEMPTS = 3;
const RETRY_MS = 2000;

export function createGuard(
  driver: Driver,
  feeds: FeedObserver | undefined,
  fleet: () => Fleet | undefined,
): WriteGuard {
  const { access, limits, now } = driver.options;
  const wrote = (group: Group, write: UserWrite, event?: Dot): void => {
    feeds?.wrote(group, write, event);
    if (access?.onWrite !== undefined) reportWhenStored(driver, group, write, event, fleet());
  };
  const { changed } = driver.subscriptions.effects();
  return new WriteGuard({
    checks: access?.checks ?? [],
    groupBytesMax: limits.userGroupBytesMax,
    wrote: feeds === undefined && access?.onWrite === undefined ? undefined : wrote,
    tell(group) {
      driver.core.tellWritten(group);
      const changes = group.engine?.takeChanges(false);
      if (changes !== undefined && changes.size > 0) changed(group, changes);
    },
    preview: (...what) => previews.get(driver)?.(...what),
    now,
    notice: (code, message, group) => driver.notice(code, message, { group }),
  });
}

export function reportWhenStored(driver: Driver, group: Group, write: UserWrite, event?: Dot, fleet?: Fleet): void {
  const { pipeline } = driver.core;
  const { engine } = group;
  let attempts = 0;
  // The application may call the node, which it must not do from within the core.
  const report = (): void =>
    queueMicrotask(() =>
      callBack(
        () => driver.options.access?.onWrite?.(write),
        (error) => {
          if (attempts++ === 0)
            driver.notice("SUBSCRIBER_FAILED", `access.onWrite threw: ${String(error)}`, { group: group.id });
          if (attempts < ATTEMPTS) setTimeout(() => driver.isStopped || report(), RETRY_MS);
        },
      ),
    );
  const stored = (): void => {
    // The commit of a fleet also succeeds if it has left the event out.
    if (engine === undefined || event === undefined || fleet?.refusalOf(engine, [event]) === undefined) report();
  };
  // The commit that ends a failure also stores the writes of the failed ones.
  const wait = (): void => {
    if (!pipeline.hasEnded) pipeline.whenCommitted(pipeline.ticket(false), stored, wait);
  };
  if (write.isDeletion) pipeline.whenSettled(report);
  else if (driver.core.durabilityOf(group) === "snapshot") report();
  else wait();
}
