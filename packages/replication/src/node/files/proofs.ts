// Has a lasting peer say, now, that groups are on its stable storage. Nothing of that is recorded, because the peer may be lost later.
import type { Group } from "../../core/directory/group.ts";
import type { Peer } from "../../core/peers/peer.ts";
import { encodeMessage } from "../../core/wire/message-codec.ts";
import type { Ack } from "../../core/wire/messages.ts";
import { WAIT_MS, waitFor } from "../../basics/waiting.ts";
import type { Role } from "../role.ts";
import { lastingPeers } from "./lasting-peers.ts";

const ASK_AGAIN_MS = 1000;
/** One answer without the promise may belong to an ordinary write. */
const UNDURABLE_MAX = 2;

export type Counts = (peer: Peer, group: Group) => boolean;

/** The last event of one actor. A peer that has it has all before it. */
interface Question {
  readonly group: Group;
  readonly reminder: Ack;
  /** How often each peer has answered that it has the event, but not on stable storage. */
  readonly undurable: Map<Peer, number>;
}

/**
 * Resolves to the groups that are proved. The questions leave together, so that a peer syncs once for all. It gives up without a
 * link, and when no answer has come for a while.
 *
 * @param counts whether the answer of a lasting peer about a group is a proof
 */
export async function prove(
  role: Role,
  groups: readonly Group[],
  counts: Counts,
  signal: AbortSignal | undefined,
): Promise<Set<Group>> {
  const { driver } = role;
  const { core } = driver;
  const open = new Map(groups.flatMap((group) => questionsAbout(role, group)).map((it) => [nameOf(it.reminder), it]));
  let [askedAt, heardAt] = [-Infinity, performance.now()];
  const witnesses = ({ group, undurable }: Question): Peer[] =>
    lastingPeers(role, group).filter((peer) => counts(peer, group) && (undurable.get(peer) ?? 0) < UNDURABLE_MAX);
  const ask = (): void => {
    const isRepeated = askedAt > -Infinity;
    askedAt = performance.now();
    for (const question of open.values()) {
      const { group, reminder } = question;
      // A member answers a peer's request only for a selected group.
      core.selection.add(group.key);
      if (isRepeated) role.offer?.(group);
      for (const peer of witnesses(question)) peer.post(encodeMessage(reminder), group.key);
    }
    core.flush();
  };
  const begin = (done: () => void): (() => void) => {
    const stopHearing = core.onAck((peer, ack) => {
      const question = peer.isLasting ? open.get(nameOf(ack)) : undefined;
      if (question === undefined || ack.seq < question.reminder.seq || !counts(peer, question.group)) return;
      if (question.reminder.durable && !ack.durable)
        return void question.undurable.set(peer, (question.undurable.get(peer) ?? 0) + 1);
      open.delete(nameOf(ack));
      heardAt = performance.now();
      if (open.size === 0) done();
    });
    const stopTicks = driver.subscriptions.ticks.add(() => {
      const now = performance.now();
      if (now - heardAt > WAIT_MS || [...open.values()].every((question) => witnesses(question).length === 0)) done();
      else if (now - askedAt >= ASK_AGAIN_MS) ask();
    });
    ask();
    return () => (stopHearing(), stopTicks());
  };
  if ([...open.values()].some((question) => witnesses(question).length > 0)) {
    const releases = groups.map(({ key }) => role.hold(key));
    try {
      await waitFor({ environment: driver, signal, begin });
    } finally {
      for (const release of releases) release?.();
      for (const { key } of groups) core.selection.unselect(key, core.groups.get(key));
    }
  }
  const proved = new Set(groups);
  for (const { group } of open.values()) proved.delete(group);
  return proved;
}

/** A node that is itself in memory risks no more than before with a peer that is, too. */
function questionsAbout({ driver }: Role, group: Group): Question[] {
  const { id, key, epoch, frontier, vector } = group;
  const { durable } = driver.storage.durability(id);
  return frontier.map((actor) => ({
    group,
    reminder: { kind: "remind", key, epoch, actor, seq: vector.get(actor), durable },
    undurable: new Map(),
  }));
}

function nameOf({ key, epoch, actor }: Ack): string {
  return `${key} ${epoch} ${actor}`;
}
