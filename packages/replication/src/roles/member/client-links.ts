// The I/O of a member for its clients.
import type { GroupId } from "@coppice/storage";
import { nextTurn } from "@coppice/storage/basics";
import { Shares } from "../../clients/access/shares.ts";
import { ClientProtocol, clientsOf } from "../../clients/serving/protocol.ts";
import type { Later } from "../../clients/serving/gathering.ts";
import type { Identity } from "../../clients/access/permissions/rights.ts";
import type { User } from "../../clients/access/permissions/rules.ts";
import type { Level } from "../../core/wire/messages.ts";
import type { PeerId, Transport, TransportEvents } from "../../transport.ts";
import type { Driver } from "../../node/driver.ts";
import { HeldFrames } from "./held-frames.ts";
import type { NodeServices } from "./node-services.ts";

/** In a fleet another server may just have granted access. A round brings that change, whose subscribers ask for a recheck. */
function decide({ access, fleet }: NodeServices, user: User, groups: readonly GroupId[]): Promise<readonly Level[]> {
  const decided = access.decide(user, groups);
  if (fleet === undefined) return decided;
  return decided.then(async (levels) => {
    if (levels.includes("none")) await fleet.round().then(nextTurn, () => {});
    return levels;
  });
}

async function identify(
  { access, fleet, accounts, completeness, role }: NodeServices,
  credential: string,
  peer: PeerId,
): Promise<Identity> {
  // The node would compare groups with nothing, and the user's rights may be among what it lacks. The client dials its next server.
  if (completeness.lacksData) await completeness.reach(undefined).catch(() => clientsOf(role.driver.core)?.drop(peer));
  if (completeness.lacksData) return "unavailable";
  // Another server may just have made or revoked the credential.
  if (fleet !== undefined) await fleet.round();
  const user = await access.identify(credential, peer);
  if (user !== undefined && accounts?.link(user, peer) === false) return "unavailable";
  if (fleet !== undefined && user !== undefined)
    await Promise.all([fleet.claimClient(peer), accounts?.ledger.read(user.id)]);
  return user ?? "refused";
}

function laterOf(driver: Driver): Later {
  return (ms, then) => void setTimeout(() => driver.isStopped || then(), ms).unref?.();
}

/** Lets a node take clients; returns what the events of their transport lead to. `deleted`: see `ClientEffects`. */
export async function serveClients(
  driver: Driver,
  services: NodeServices,
  transport: Transport,
  deleted: (id: GroupId) => void,
): Promise<TransportEvents> {
  const { access, members, fleet, guard, traffic } = services;
  access.shares = await Shares.open({
    storage: driver.storage,
    rows: fleet?.shareRows,
    now: driver.options.now,
    addresses: () => transport.addresses(),
    recheck: (user) => members.rechecks.send(user, ""),
  });
  const answer = async <Answer>(
    question: () => Promise<Answer>,
    failed: Answer,
    done: (answer: Answer) => void,
  ): Promise<void> => {
    // The application may call the node, which it must not do from within the core.
    const answered = await Promise.resolve()
      .then(question)
      .catch(() => failed);
    if (!driver.isStopped) done(answered);
  };
  // The servers of a fleet have no member transport, and their claims of clients make them act as one member.
  const mayBeSole = driver.options.soleMember === true || driver.options.transport === undefined;
  const sender = driver.options.ephemeral === true ? new HeldFrames(driver, members, transport) : transport;
  const clients = members.serve(
    (environment) =>
      new ClientProtocol(environment, {
        recheckIntervalMs: access.recheckIntervalMs,
        guard,
        deleted,
        isSole: () => (mayBeSole || services.isPresumedSole) && members.collection.known.ids.size === 0,
        lacksData: () => services.completeness.lacksData,
        lookups: fleet?.clients,
        later: laterOf(driver),
        identify: (peer, credential, done) =>
          void answer(() => identify(services, credential, peer), "unavailable", done),
        decide: (user, groups, done) =>
          void answer(
            () => decide(services, user, groups),
            undefined,
            (levels) => done(levels, fleet !== undefined),
          ),
        send: (link, frame) => {
          traffic.framesOut++;
          traffic.bytesOut += frame.length;
          return sender.send(link, frame);
        },
        pause: (link) => transport.pause(link),
        resume: (link) => transport.resume(link),
        drop: (peer) => queueMicrotask(() => void transport.disconnect(peer).catch(() => {})),
      }),
  );
  return eventsOf(driver, services, clients);
}

function eventsOf(driver: Driver, { accounts, traffic }: NodeServices, clients: ClientProtocol): TransportEvents {
  const { core } = driver;
  return {
    linkUp: (link) => clients.linkUp(link),
    linkDown: (link) => {
      clients.linkDown(link);
      accounts?.unlink(link.peer);
    },
    frame: (link, bytes) => {
      traffic.framesIn++;
      traffic.bytesIn += bytes.length;
      clients.frame(link, bytes);
    },
    delivered: () => core.endTick(),
    drained: (link) => clients.drained(link),
    notice: (code, message, peer) => driver.notice(code, message, peer === undefined ? {} : { peer }),
  };
}

/** They send their unconfirmed writes to their next server. */
export function dropClients({ core }: Driver): void {
  const clients = clientsOf(core);
  for (const id of clients?.linked.keys() ?? []) clients?.drop(id);
}
