// Loads the code of fleets, feeds and expiry on demand. Browsers get `load-fleet-browser.ts` instead, so their bundles have no dynamic
// import, for which a bundler would wrap every module that both sides share.
import type { Node } from "../roles/member/node.ts";
import type { NodeOptions } from "../node/node-options.ts";

export async function startServer(options: NodeOptions, signal: AbortSignal | undefined): Promise<Node> {
  return options.feeds === undefined && options.fleet !== undefined
    ? await (await import("../roles/fleet/start-fleet.ts")).startFleetNode(options, options.fleet, signal)
    : await (await import("./feeds/start-feeds.ts")).startFeedNode(options, signal);
}

export async function loadExpiry(): Promise<(node: Node) => void> {
  return (await import("./expiry/start-expiry.ts")).startExpiry;
}

/** See `removeFeed` in `coppice/feeds`. */
export async function forgetFeed(node: Node, name: string): Promise<void> {
  await (await import("./feeds/remove-feed.ts")).forgetFeed(node, name);
}
