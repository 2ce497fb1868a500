// The handle of a group as simulations construct it: one object supplies its environment and its subscriptions.
import type { AnyCrdtType } from "@coppice/crdt";
import type { Core } from "../core/core.ts";
import type { Group } from "../core/directory/group.ts";
import { GroupHost as BaseHost, type HostEnvironment as BaseEnvironment } from "../node/replica/group-host.ts";
import type { GroupSubscriptions } from "../node/replica/subscriptions.ts";

export interface HostEnvironment extends BaseEnvironment, GroupSubscriptions {}

export class GroupHost extends BaseHost {
  declare readonly environment: HostEnvironment;

  constructor(group: Group, type: AnyCrdtType, core: Core, environment: HostEnvironment) {
    super(group, type, core, environment, environment);
  }
}
