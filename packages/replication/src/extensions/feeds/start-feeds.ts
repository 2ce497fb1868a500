// `createNode` with the option `feeds`.
import { createMemberStore, encodeGroupPrefix } from "@coppice/storage";
import { abortable } from "@coppice/storage/basics";
import type { SharedJournal } from "@coppice/storage/fleet";
import { overlay } from "../../roles/fleet/overlay.ts";
import { startFleetNode } from "../../roles/fleet/start-fleet.ts";
import type { FeedObserver } from "../../roles/member/feed-observer.ts";
import { MemberInquiries } from "../../roles/member/member-inquiries.ts";
import { MemberRole } from "../../roles/member/member-role.ts";
import { NodeServices } from "../../roles/member/node-services.ts";
import { Node } from "../../roles/member/node.ts";
import type { Driver } from "../../node/driver.ts";
import type { Feed } from "../../node/feed.ts";
import type { LocalRole } from "../../node/local-role.ts";
import { type NodeOptions, resolveOptions } from "../../node/node-options.ts";
import { resolveStorage } from "../../node/node-storage.ts";
import { startNode } from "../../node/start-node.ts";
import { invalid } from "../../basics/option-checks.ts";
import { Authors } from "./authors.ts";
import { Consumer } from "./consumer.ts";
import { FleetSource } from "./fleet-source.ts";
import { NodeSource } from "./node-source.ts";
import { consumersOf } from "./remove-feed.ts";
import type { FeedSource, SourceEvents } from "./source.ts";

/** How long a closing server waits to store its acknowledgements and hand its feeds over. */
const RELEASE_MS = 3000;

export async function startFeedNode(options: NodeOptions, signal: AbortSignal | undefined): Promise<Node> {
  const feeds = checkFeeds(options);
  const consumers: Consumer[] = [];
  const events: SourceEvents = {
    changed: (key) => consumers.forEach((consumer) => consumer.changed(key)),
    missed: () => consumers.forEach((consumer) => consumer.missed()),
  };
  let authors: Authors | undefined;
  const observer: FeedObserver = {
    wrote: (...write) => authors?.wrote(...write),
    status: () => consumers.map((consumer) => consumer.status()),
  };
  // Called before the role starts, so that no user's write is missed.
  const attach = (node: Node, services: NodeServices<LocalRole>, source: FeedSource): Authors => {
    const { driver } = services.role;
    for (const { name, "~sink": sink } of feeds) {
      if (sink.type !== undefined) driver.core.register(sink.type);
      consumers.push(new Consumer({ name, sink, node, driver, source }));
    }
    stopWithNode(driver, consumers);
    return (authors = new Authors(
      driver.core,
      feeds,
      () => services.members.collection.known.ids.size > 0,
      services.fleet,
    ));
  };
  const { fleet } = options;
  const own: Partial<SharedJournal> = {};
  const started = await (fleet === undefined
    ? startNode(
        { ...options, storage: await resolveStorage(options.storage) },
        createMemberStore,
        async (parts) => {
          if (parts.storage.listNotes === undefined) throw invalid("feeds need a storage that has listNotes");
          const services = new NodeServices(parts.storage, (hooks, all) => new MemberRole(parts, hooks, all), observer);
          const [node, source] = [
            new Node(services, new MemberInquiries(services)),
            new NodeSource(services.role.driver),
          ];
          await source.findEras(
            parts.storage,
            feeds.map((feed) => feed["~sink"]),
          );
          source.attach(attach(node, services, source), events);
          return { node, role: services.role };
        },
        signal,
      )
    : startFleetNode(options, overlay(fleet, own), signal, {
        observer,
        attach(node, services) {
          const source = new FleetSource(services.role.driver, services.role.fleet);
          Object.assign(own, source.observe(fleet, attach(node, services, source), events));
        },
      }));
  consumersOf.set(started, new Map(consumers.map((consumer) => [consumer.status().name, consumer])));
  for (const consumer of consumers) consumer.start();
  return started;
}

function stopWithNode(driver: Driver, consumers: readonly Consumer[]): void {
  let released: Promise<unknown> = Promise.resolve();
  driver.onStop(() => void (released = Promise.all(consumers.map((consumer) => consumer.stop()))));
  driver.closing.after.push(() => abortable(released, AbortSignal.timeout(RELEASE_MS)).catch(() => {}));
}

function checkFeeds(options: NodeOptions): readonly Feed[] {
  const { feeds } = options;
  if (!Array.isArray(feeds) || feeds.some((feed?: Feed) => feed?.["~sink"] === undefined))
    throw invalid("feeds must be a list of results of changeFeed");
  if (options.credential !== undefined || options.tabs !== undefined)
    throw invalid("feeds cannot be combined with credential or tabs: give them to the server");
  const { policy, policies, groupPolicies } = resolveOptions(options);
  const domains = [...policies].map(([name, own]) => [name === "" ? "s" : encodeGroupPrefix([name]), own] as const);
  const layers = [["", policy] as const, ...domains, ...groupPolicies].toSorted(([a], [b]) => a.length - b.length);
  const names = new Set<string>();
  for (const {
    name,
    "~sink": { selection },
  } of feeds as readonly Feed[]) {
    if (names.has(name)) throw invalid(`two feeds have the name ${name}`);
    names.add(name);
    const nearest = layers.findLast(([start]) => selection.startsWith(start));
    const below = layers.filter(([start]) => start.startsWith(selection) && start !== selection);
    if ([nearest, ...below].some((layer) => layer?.[1].durability === "snapshot"))
      throw invalid(
        `the feed ${name} covers groups with durability "snapshot", whose writes a crash can undo; use "log"`,
      );
  }
  return feeds as readonly Feed[];
}
