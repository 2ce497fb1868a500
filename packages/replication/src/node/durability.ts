// The durability that a node's options and its storage result in.
import type { BaseGroupStorage, Domains } from "@coppice/storage";
import type { Durability } from "../core/lifecycle/commit-pipeline.ts";
import type { Policies, ResolvedPolicy } from "./settings.ts";

/** What the storage of a group promises. */
type Promises = ReturnType<BaseGroupStorage["durability"]>;

export function canSync({ durable, sync }: Promises): boolean {
  return durable && sync;
}

/** The default of a buffered storage is `log`, because a sync would make it save at each write. */
export function durabilityOn(storage: Promises, policy: Pick<ResolvedPolicy, "durability">): Durability {
  if (!storage.durable) return "snapshot";
  return policy.durability ?? (storage.buffered === true ? "log" : "sync");
}

/** Whether every commit reaches stable storage, whatever its group is. */
export function syncsAll(storage: BaseGroupStorage, { policy, policies, groupPolicies }: Policies): boolean {
  // The empty domain stands for those that are not configured.
  const storages = ["", ...((storage as Partial<Domains>).configured ?? [])].map((name) => storage.durability([name]));
  const all = [policy, ...policies.values(), ...groupPolicies.values()];
  return storages.every((each) => canSync(each) && all.every((own) => durabilityOn(each, own) === "sync"));
}
