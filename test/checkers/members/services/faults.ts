// One daemon has a fault at a time, so the other two are a sound majority. A fault lasts until the services work again.
import { setTimeout as sleep } from "node:timers/promises";
import type { Random } from "../../../simulation/random.ts";
import type { Daemon } from "./daemon.ts";
import { CALL_TIMEOUT_MS, type ServiceEnvironment } from "./service.ts";
import { judgeRestarted } from "./verdict.ts";

/** After these, the cluster has the same members. */
export const PASSING_FAULTS = ["kill", "drain", "pause", "cut", "silence"] as const;
/** After these, an empty daemon has taken the victim's URL. */
export const LASTING_FAULTS = ["remove", "replace", "replace-unlinked"] as const;
export const FAULTS = [...PASSING_FAULTS, ...LASTING_FAULTS] as const;
export type Fault = (typeof FAULTS)[number];

/** How far the victim's writes are ahead of its peers when it goes. Far too short for it to count as cut off. */
const AHEAD_MS = 400;
/** Longer than `--ready-when caught-up` waits for a first peer. */
const UNLINKED_MS = 10_500;

export interface FaultContext extends ServiceEnvironment {
  readonly victim: Daemon;
  readonly random: Random;
  /** Waits until the services work. The victim must respond with one of these values of `Node-Avoid`. */
  recover(...reasons: string[]): Promise<void>;
}

export const INJECTORS: Readonly<Record<Fault, (context: FaultContext) => Promise<void>>> = {
  async kill(context) {
    await crash(context, () => context.victim.stop("SIGKILL"));
    // Some calls must outlast the outage, and some must be rejected and resolved.
    await Promise.all([context.recover(), sleep(context.random.chance(0.3) ? CALL_TIMEOUT_MS : 0)]);
    await restart(context);
  },
  async drain(context) {
    await context.victim.stop("SIGTERM");
    await context.recover();
    await restart(context);
  },
  async pause({ victim, recover }) {
    victim.signal("SIGSTOP");
    await recover().finally(() => victim.signal("SIGCONT"));
  },
  async cut({ deployment: { network }, victim, recover }) {
    network.refuse(victim);
    await recover("cut-off");
    network.heal();
  },
  async silence({ deployment: { network }, victim, recover }) {
    network.silence(victim);
    await recover("cut-off");
    network.heal();
  },
  async remove(context) {
    const { deployment, victim } = context;
    let removal: Promise<unknown> | undefined;
    await goAhead(context, () => sleep(AHEAD_MS / 4, void (removal = removeMember(context, victim.peerId))));
    await removal;
    await context.recover("removed");
    // The ledger excuses nothing: the member was linked, so its removal must have taken over its writes.
    await victim.discard();
    await deployment.start(victim);
  },
  async replace(context) {
    const former = await loseDisk(context);
    await Promise.all([context.recover(), context.deployment.start(context.victim)]);
    await removeMember(context, former);
  },
  async "replace-unlinked"(context) {
    const { deployment, victim } = context;
    const former = await loseDisk(context);
    deployment.network.refuse(victim);
    await deployment.start(victim);
    if (deployment.environment.readyWhen === "caught-up") await sleep(UNLINKED_MS);
    await context.recover("unready", "cut-off");
    deployment.network.heal();
    await removeMember(context, former);
  },
};

/** Makes sure that the victim has writes that no other member has when `action` begins. */
async function goAhead({ deployment, victim }: FaultContext, action: () => Promise<void>): Promise<void> {
  deployment.network.silence(victim);
  await sleep(AHEAD_MS);
  await action();
  deployment.network.heal();
}

/** The victim's last writes either end with it, or reach its peers without its clients learning of that. */
function crash(context: FaultContext, end: () => Promise<void>): Promise<void> {
  const { deployment, victim, random } = context;
  return goAhead(context, async () => {
    if (random.chance(0.5)) {
      victim.signal("SIGSTOP");
      deployment.network.heal();
      await sleep(100);
    }
    await end();
  });
}

async function restart(context: FaultContext): Promise<void> {
  const { deployment, victim } = context;
  const startedMs = Date.now();
  await deployment.start(victim);
  if (deployment.environment.readyWhen === "caught-up") await judgeRestarted(victim, startedMs, context);
}

/** Returns the peer id that has gone with the disk. */
async function loseDisk(context: FaultContext): Promise<string> {
  const { deployment, ledger, victim } = context;
  ledger.discard(victim.storage, Date.now());
  await deployment.settle();
  await crash(context, () => victim.discard());
  return victim.peerId;
}

function removeMember({ deployment, victim, random }: FaultContext, peerId: string): Promise<unknown> {
  return deployment.insist(random.pick(deployment.others(victim)), "DELETE", `/v1/members/${peerId}`);
}
