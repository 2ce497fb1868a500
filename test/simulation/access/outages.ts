// The faults of an access world that break links, processes, disks and clocks, some of them for a while.
import type { Device } from "./device.ts";
import { CLIENTS } from "./ledger.ts";
import type { Member } from "./member.ts";
import { HEARTBEAT_MS, type Stage } from "./stage.ts";
import type { WireEnd } from "./wire.ts";

/** Longer than the 60 sync intervals for which a client waits for events that its server lacks. */
export const LONG_PARTITION_MS: number = 75 * 2 * HEARTBEAT_MS;
/** The longer time lets another writer's write be clearly later. */
const OFFLINE_MS: readonly number[] = [500, 500, 12_000];

export class Outages {
  readonly #stage: Stage;
  readonly #members: readonly Member[];
  /** By the host that dials. */
  readonly #links: ReadonlyMap<string, WireEnd>;
  readonly #offlineUntil = new Map<string, number>();

  constructor(stage: Stage, members: readonly Member[], links: ReadonlyMap<string, WireEnd>) {
    this.#stage = stage;
    this.#members = members;
    this.#links = links;
  }

  mayDial(name: string): boolean {
    return this.#stage.isCalm || this.#stage.timeline.now >= (this.#offlineUntil.get(name) ?? 0);
  }

  /** How long it takes until every host may dial again. */
  get remainingMs(): number {
    return Math.max(0, Math.max(...this.#offlineUntil.values()) - this.#stage.timeline.now);
  }

  /** Returns whether a fault has happened. */
  strike(device: Device, member: Member): boolean {
    return this.#strikeLink(device) || this.#strikeClient(device) || this.#strikeMember(member);
  }

  #disconnect(name: string, forMs: number): void {
    this.#links.get(name)?.cut();
    if (this.mayDial(name)) this.#offlineUntil.set(name, this.#stage.timeline.now + forMs);
  }

  #strikeLink({ host }: Device): boolean {
    const stage = this.#stage;
    if (stage.fault("lost link", 0.05)) this.#disconnect(stage.random.pick(["m0", ...CLIENTS]), 0);
    else if (stage.fault("offline client", 0.02)) this.#disconnect(host.name, stage.random.pick(OFFLINE_MS));
    else if (this.#members.length > 1 && stage.fault("long partition", 0.006))
      this.#disconnect("m0", LONG_PARTITION_MS);
    else return false;
    return true;
  }

  #strikeClient(device: Device): boolean {
    const stage = this.#stage;
    if (stage.fault("crash of a client", 0.03)) {
      this.#disconnect(device.host.name, stage.fault("offline start", 0.5) ? stage.random.pick(OFFLINE_MS) : 0);
      device.crash(stage.fault("cleared storage", 0.2));
    } else if (this.#members.length === 1 && stage.fault("restored device", 0.02)) {
      // With several members, a copy of a device cannot know where its writes have been sent since.
      this.#disconnect(device.host.name, 0);
      device.restore();
    } else if (stage.fault("clock jump", 0.015)) device.setClock();
    else if (stage.fault("other user's credential", 0.01)) device.confuseUsers();
    else if (stage.fault("changed user", 0.02)) {
      this.#disconnect(device.host.name, 0);
      device.changeUser();
    } else return false;
    return true;
  }

  #strikeMember(member: Member): boolean {
    const stage = this.#stage;
    const { random } = stage;
    if (random.chance(0.1)) member.backUp();
    if (stage.fault("crash of a member", 0.015)) this.#replace(member);
    else if (stage.fault("failing disk", 0.015)) {
      const forMs = random.between(100, 1000);
      member.host.failsUntil = stage.timeline.now + forMs;
      if (random.chance(0.7)) stage.timeline.schedule(forMs, () => this.#replace(member));
    } else if (stage.fault("restore", 0.012)) {
      const restored = random.chance(0.5) ? this.#members : [member];
      for (const each of restored) this.#replace(each, true);
    } else return false;
    return true;
  }

  #replace(member: Member, isRestored: boolean = false): void {
    this.#disconnect("m0", 0);
    member.crash(isRestored);
  }
}
