// `createNode` with the option `fleet`.
import { createGroupStore } from "@coppice/storage";
import { IMPORT_KIND, type SharedJournal } from "@coppice/storage/fleet";
import type { Access } from "../../clients/access/access-options.ts";
import { bytesToHex, randomBytes } from "../../basics/bytes.ts";
import type { FeedObserver } from "../member/feed-observer.ts";
import { MemberInquiries } from "../member/member-inquiries.ts";
import { NodeServices } from "../member/node-services.ts";
import type { Node } from "../member/node.ts";
import type { NodeOptions } from "../../node/node-options.ts";
import { startNode } from "../../node/start-node.ts";
import { invalid } from "../../basics/option-checks.ts";
import type { Transport, TransportContext } from "../../transport.ts";
import { checkDependsOn, mistakeInDependsOn } from "./depends-on.ts";
import { FleetNode } from "./fleet-node.ts";
import { FleetRole } from "./fleet-role.ts";
import { FleetStore } from "./fleet-store.ts";
import { overlay } from "./overlay.ts";

/** The options that a fleet cannot honour, with the reasons. */
const REFUSED: Partial<Record<keyof NodeOptions, string>> = {
  storage: "all groups are in the fleet's database",
  transport: "its servers have no peers; give the transport for clients as the option clients",
  credential: "a server of a fleet is not a client",
  tabs: "a server of a fleet is not a tab",
  rosters: "servers come and go, so no list can name all writers",
  collectClientRows: "a fleet collects no counter rows",
  soleMember: "a fleet gives its clients the same guarantees without it",
  replicate: "each server holds the groups that it needs; call node.pin to hold more",
};

/** The feeds of a server. */
interface FleetFeeds {
  readonly observer: FeedObserver;
  /** Called before the role starts. */
  attach(node: Node, services: NodeServices<FleetRole>): void;
}

export async function startFleetNode(
  options: NodeOptions,
  journal: SharedJournal,
  signal: AbortSignal | undefined,
  feeds?: FleetFeeds,
): Promise<Node> {
  const { fleetPollMs = 20 } = options;
  if (typeof journal?.poll !== "function") throw invalid("fleet must be a shared journal, such as postgresFleet(url)");
  if (!(Number.isInteger(fleetPollMs) && fleetPollMs >= 1 && fleetPollMs <= 5000))
    throw invalid(`fleetPollMs must be a number of milliseconds from 1 to 5000, not ${JSON.stringify(fleetPollMs)}`);
  checkRefused(options);
  const { dependsOn = [] } = options.access ?? {};
  checkDependsOn(dependsOn);
  const checks: (() => void)[] = [];
  const access = options.access && dependsOn.length > 0 && { access: withChecks(options.access, checks) };
  const store = new FleetStore(journal);
  let context: TransportContext | undefined;
  const clients = typeof options.clients?.start === "function" && {
    clients: onStart(options.clients, (given) => (context = given)),
  };
  // Clients compare their closed groups only with a server that has restarted, since no other can have lost writes.
  const renew = (): unknown => context && Object.assign(context, { incarnation: bytesToHex(randomBytes(8)) });
  return await startNode(
    { ...options, ...clients, ...access, storage: store },
    createGroupStore,
    async (parts) => {
      const services = new NodeServices(
        store,
        (hooks, own) => new FleetRole(parts, hooks, own, store, fleetPollMs),
        feeds?.observer,
      );
      const { fleet } = services.role;
      services.fleet = fleet;
      checks.push(...dependsOn.map((id) => fleet.require(id)));
      fleet.onInterrupted(renew);
      fleet.onKept(IMPORT_KIND, () => services.health.imports.load());
      const node = new FleetNode(services, new MemberInquiries(services), fleet.committer);
      // By the first login, the application has opened its groups of permissions.
      let isReviewed = false;
      checks.push(() => {
        const mistake = isReviewed ? undefined : mistakeInDependsOn(dependsOn, node);
        isReviewed = true;
        if (mistake !== undefined) services.role.driver.notice("SIMILAR_GROUP", mistake);
      });
      feeds?.attach(node, services);
      return { node, role: services.role };
    },
    signal,
  );
}

function onStart(transport: Transport, starting: (context: TransportContext) => void): Transport {
  return overlay(transport, { start: (context, options) => (starting(context), transport.start(context, options)) });
}

/** A replica keeps its former value while its group is unavailable, so the callbacks must not be asked then. */
function withChecks(access: Access, checks: readonly (() => void)[]): Access {
  const check = (): void => checks.forEach((each) => each());
  const decide = access.decide?.bind(access);
  return overlay(access, {
    identify: (...asked) => (check(), access.identify(...asked)),
    ...(decide && { decide: (...asked) => (check(), decide(...asked)) }),
  });
}

function checkRefused(options: NodeOptions): void {
  const refuse = (what: string, reason: string): never => {
    throw invalid(`fleet cannot be combined with ${what}: ${reason}`);
  };
  for (const [name, reason] of Object.entries(REFUSED))
    if (options[name as keyof NodeOptions] !== undefined) refuse(name, reason);
  const { policies = {}, groupPolicies } = options;
  for (const policy of [options, ...Object.values(policies), ...(Array.isArray(groupPolicies) ? groupPolicies : [])]) {
    if (policy?.durability === "snapshot")
      refuse('durability "snapshot"', "other servers learn of a write only from the journal");
    if (policy?.publish === "at-once")
      refuse('publish "at-once"', "a client could hold a write that no other server ever gets");
  }
}
