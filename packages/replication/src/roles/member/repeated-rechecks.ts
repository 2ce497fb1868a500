// Repeats the rechecks that may have overtaken the change of a group in which the application keeps permissions.
import type { AccessControl } from "../../clients/access/access-control.ts";
import { RecheckSet } from "../../clients/access/recheck-set.ts";
import type { MemberProtocol } from "../../core/member-protocol.ts";
import { hasNothingToFetch } from "../../core/membership/backlog.ts";
import type { Driver } from "../../node/driver.ts";

/** Each is repeated at most once, on this member only: after it has caught up with the others, if a group has changed by then. */
export function repeatRechecks(driver: Driver, members: MemberProtocol, access: AccessControl): void {
  const { core, options } = driver;
  // A recheck spends a whole heartbeat in `due`, because it also overtakes a commit on a working link.
  const [heard, due] = [new RecheckSet(), new RecheckSet()];
  let timer: ReturnType<typeof setTimeout> | undefined;
  let isRepeating = false;
  const wait = (): void => {
    timer ??= setTimeout(beat, options.heartbeatMs);
    // A browser's timer is a number.
    timer.unref?.();
  };
  const beat = (): void => {
    timer = undefined;
    const { survey } = members.membership;
    if (core.peerTable.members.size > 0 && hasNothingToFetch(survey.sources())) repeat();
    else survey.hasten();
    due.add(...heard.take());
    if (!due.isEmpty) wait();
  };
  const repeat = (): void => {
    isRepeating = true;
    for (const { user, prefix, taken } of due.take())
      if (taken !== members.changes.last) members.rechecks.apply(user, prefix);
    isRepeating = false;
  };
  access.onRecheck((user, prefix) => {
    if (isRepeating || core.peerTable.members.size === 0) return;
    heard.add({ user, prefix, taken: members.changes.last });
    wait();
  });
  driver.onStop(() => clearTimeout(timer));
}
