// Runs expiry from the start of a node until it closes.
import { setTimeout } from "node:timers/promises";
import { encodeDomainPrefixes } from "@coppice/storage";
import { abortable } from "@coppice/storage/basics";
import type { FleetServer } from "../../roles/fleet/fleet-server.ts";
import { type Node, servicesOf } from "../../roles/member/node.ts";
import type { LocalRole } from "../../node/local-role.ts";
import type { Policies } from "../../node/settings.ts";
import { Expirer, TICK_MS } from "./expirer.ts";
import { FleetSite } from "./fleet-site.ts";
import { MemberSite } from "./member-site.ts";
import type { Site } from "./site.ts";

/** The pause after a failure, and between the attempts of a server to take over. */
const AGAIN_MS = 2000;
/** So many failures in a row are reported. */
const FAILURES_NOTICED = 15;
/** How long a closing node waits to store its marks. */
const CLOSE_MS = 3000;

export function startExpiry(node: Node): void {
  const services = servicesOf(node);
  const [role, fleet] = [services.role as LocalRole, services.fleet as FleetServer | undefined];
  const prefixes = expiringPrefixes(role.driver.options);
  const stopping = new AbortController();
  const { signal } = stopping;
  const inFleet = (server: FleetServer, prefix: string) => async (): Promise<Site | undefined> => {
    const site = new FleetSite(server, prefix);
    return !server.isStalled && (await site.claim()) ? site : undefined;
  };
  const running =
    fleet === undefined
      ? [run(role, prefixes, signal, async () => new MemberSite(role.driver, services.members.collection.known))]
      : prefixes.map((prefix) => run(role, [prefix], signal, inFleet(fleet, prefix)));
  role.driver.onStop(() => stopping.abort());
  role.driver.closing.before.push(() => abortable(Promise.all(running), AbortSignal.timeout(CLOSE_MS)).catch(() => {}));
}

/** None of them begins with another. */
function expiringPrefixes({ policies, groupPolicies }: Policies): string[] {
  const all = new Set([
    ...[...policies].flatMap(([domain, { expireAfterMs }]) => (expireAfterMs ? encodeDomainPrefixes(domain) : [])),
    ...[...groupPolicies].flatMap(([selection, { expireAfterMs }]) => (expireAfterMs ? [selection] : [])),
  ]);
  return [...all].filter((prefix) => ![...all].some((other) => other !== prefix && prefix.startsWith(other)));
}

/** Begins again from the stored marks after a failure. `takeSite` resolves to undefined while another server does the work. */
async function run(
  role: LocalRole,
  prefixes: readonly string[],
  signal: AbortSignal,
  takeSite: () => Promise<Site | undefined>,
): Promise<void> {
  for (let failures = 0; !signal.aborted; await idle(AGAIN_MS, signal)) {
    try {
      const site = await takeSite();
      if (site !== undefined) await expire(new Expirer(role, site, prefixes), site, signal);
      failures = 0;
    } catch (error) {
      if (++failures % FAILURES_NOTICED === 0)
        role.driver.notice("NOT_EXPIRING", `keys do not expire: ${(error as Error).message}`);
    }
  }
}

async function expire(expirer: Expirer, site: Site, signal: AbortSignal): Promise<void> {
  await expirer.start();
  try {
    do {
      await site.tick();
      await expirer.tick();
      await idle(TICK_MS, signal);
    } while (!signal.aborted);
  } finally {
    expirer.stop();
    await site.close();
  }
}

/** A pause that does not keep the process alive. */
async function idle(ms: number, signal: AbortSignal): Promise<void> {
  await setTimeout(ms, undefined, { ref: false, signal }).catch(() => {});
}
