// The inquiries of a tab's `Node`, which the leader tab answers.
import { encodeGroupId } from "@coppice/storage";
import type { Inquiries, Role, TabCalls } from "../../node/role.ts";

export function tabInquiries(role: Role & TabCalls): Inquiries {
  return {
    verify: (id, { signal, timeoutMs }) => role.call("verify", id, signal, { timeoutMs }),
    collect: (id, { dryRun, force }, { signal, timeoutMs }) =>
      role.call("collect", id, signal, { timeoutMs, dryRun, ...(force && { force }) }),
    holders: (id, { signal, timeoutMs }) => role.call("holders", id, signal, { timeoutMs }),
    async deliver(timeoutMs, signal) {
      const isDelivered = await role.call<boolean>("deliver", undefined, signal, { timeoutMs });
      // The holder cannot deliver writes that it has failed to take from this tab.
      role.driver.core.pipeline.check();
      return isDelivered;
    },
    lags: (group) => role.lags().filter((lag) => group === undefined || encodeGroupId(lag.group) === group.key),
    linked: (group) =>
      role
        .peers()
        .filter(({ domains }) => group === undefined || (domains?.includes(group.domain) ?? true))
        .map(({ id }) => id),
  };
}
