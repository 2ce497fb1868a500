// An access world: one or two members, two honest clients and a hostile one, under faults and then in calm.
import { isDeepStrictEqual } from "node:util";
import { Random } from "../random.ts";
import { APPLICATION_OUTAGE_MS, Accounts } from "./accounts.ts";
import { findMisplaced } from "./delivery.ts";
import { Device } from "./device.ts";
import type { Host } from "./host.ts";
import { Intruder } from "./intruder.ts";
import { Ledger } from "./ledger.ts";
import { Member } from "./member.ts";
import { LONG_PARTITION_MS, Outages } from "./outages.ts";
import { HEARTBEAT_MS, KEYS, Stage, type Violation } from "./stage.ts";
import { Verdicts } from "./verdicts.ts";
import { type Party, type Port, type Uplink, WireEnd } from "./wire.ts";

const ACTIONS = 45;
/** Each refusal adds a download and a rebase, so these worlds are shorter. */
const ACTIONS_WITH_CHECKS = 30;
const SOLE_SHARE = 0.4;
const HEALING_MS_MAX = 120_000;
/** Hosts dial at this interval while a long time passes. */
const REDIAL_MS = 1000;

export interface AccessOutcome {
  readonly violation: Violation | undefined;
  readonly faults: ReadonlyMap<string, number>;
  readonly healingMs: number;
  readonly isSole: boolean;
  /** Events of clients that members took, writes that clients rebased, and the exception of each that they set aside. */
  readonly taken: number;
  readonly rebased: number;
  readonly exceptions: readonly string[];
}

function party({ name, incarnation }: Host, port: Port): Party {
  return { name, incarnation, port };
}

export class AccessWorld {
  readonly #stage: Stage;
  readonly #accounts: Accounts;
  readonly #ledger = new Ledger();
  readonly #members: readonly [Member] | readonly [Member, Member];
  readonly #devices: readonly Device[];
  readonly #intruder: Intruder;
  /** By who dials. */
  readonly #links = new Map<string, WireEnd>();
  readonly #outages: Outages;

  constructor(seed: number, print?: (line: string) => void, hasChecks: boolean = false) {
    const stage = (this.#stage = new Stage(seed, print));
    if (hasChecks) this.#ledger.verdicts = new Verdicts(stage, seed);
    const shared = [(this.#accounts = new Accounts(stage)), this.#ledger] as const;
    this.#ledger.isSole = new Random(seed, "sole server").chance(SOLE_SHARE);
    const first = new Member(stage, "m0", ...shared);
    this.#members = this.#ledger.isSole ? [first] : [first, new Member(stage, "m1", ...shared)];
    this.#devices = ["ann", "bob"].map((name) => new Device(stage, name, ...shared));
    this.#intruder = new Intruder(stage, ...shared);
    this.#outages = new Outages(stage, this.#members, this.#links);
  }

  run(): AccessOutcome {
    const stage = this.#stage;
    let healingMs = 0;
    try {
      this.#open();
      this.#relink(0.8);
      for (
        let left = this.#ledger.verdicts === undefined ? ACTIONS : ACTIONS_WITH_CHECKS;
        left > 0 && stage.violation === undefined;
        left--
      ) {
        this.#act();
        stage.run(stage.random.pick([0, 5, 20, 100]));
        // Actions are spread over an outage, so that some of them come after its timeouts.
        if (stage.random.chance(0.15)) this.#wait(this.#outages.remainingMs * stage.random.float());
        this.#relink(0.2);
      }
      this.#wait(this.#outages.remainingMs);
      this.#close();
      healingMs = this.#heal();
      this.#judge();
    } catch (error) {
      stage.violate("exception", error instanceof Error ? String(error.stack) : String(error));
    }
    const taken = [...this.#ledger.taken.values()].reduce((sum, seq) => sum + seq, 0);
    const rebased = this.#ledger.writes.filter(({ events }) => events.length > 1).length;
    const exceptions = this.#devices.flatMap(({ fates }) => fates.exceptions());
    const { isSole } = this.#ledger;
    return { violation: stage.violation, faults: stage.faults, healingMs, isSole, taken, rebased, exceptions };
  }

  /** Some worlds begin with a sequence that independent faults hardly ever produce. */
  #open(): void {
    const [first, second] = this.#members;
    const draw = new Random(this.#stage.seed, "stranded writes");
    if (second === undefined) {
      if (draw.chance(0.25)) this.#loseBase(first);
    } else if (draw.chance(0.05)) this.#strandWrites(first, second);
  }

  /** Some worlds end with a restore that the clients must notice in closed groups. An earlier one is followed by an opening. */
  #close(): void {
    if (!this.#ledger.isSole || !new Random(this.#stage.seed, "closed groups").chance(0.1)) return;
    for (const device of this.#devices) for (const key of KEYS) device.close(key);
    this.#wait(5 * HEARTBEAT_MS);
    this.#members[0].crash(true);
  }

  #link(device: Device, { host, door }: Member): WireEnd {
    const link = WireEnd.lay(this.#stage, party(device.host, device.port), party(host, door));
    this.#links.set(device.host.name, link);
    return link;
  }

  /**
   * The server loses what a client's writes follow, so the client rebases those that were confirmed and those that were not.
   * The device may then return to a copy that still owes the originals.
   */
  #loseBase(server: Member): void {
    const stage = this.#stage;
    const [key, device] = [stage.random.pick(KEYS), stage.random.pick(this.#devices)];
    stage.isCalm = true;
    const link = this.#link(device, server);
    server.write(key);
    device.open(key);
    stage.run(3 * HEARTBEAT_MS);
    for (let left = 4; left > 0; left--) {
      if (stage.random.chance(0.3)) link.cut();
      device.write(key);
      stage.run(stage.random.pick([10, 100]));
    }
    link.cut();
    device.crash(false);
    server.crash(true);
    const second = this.#link(device, server);
    stage.run(LONG_PARTITION_MS);
    if (stage.random.chance(0.5)) {
      second.cut();
      device.restore();
    }
    stage.isCalm = false;
  }

  /**
   * One member stores writes whose acknowledgement is lost, and the client rebases them on the other member before the two
   * meet.
   */
  #strandWrites(holder: Member, other: Member): void {
    const stage = this.#stage;
    const [key, device] = [stage.random.pick(KEYS), stage.random.pick(this.#devices)];
    stage.isCalm = true;
    const link = this.#link(device, holder);
    holder.write(key);
    device.open(key);
    stage.run(3 * HEARTBEAT_MS);
    for (let left = 4; left > 0; left--) device.write(key);
    const isStored = (): boolean =>
      this.#ledger.writes.every(({ epoch, events }) =>
        events.every((event) => this.#ledger.isStored(key, epoch, event)),
      );
    for (let left = 200; left > 0 && !isStored(); left--) stage.run(0.5);
    link.cut();
    this.#link(device, other);
    stage.run(LONG_PARTITION_MS);
    stage.isCalm = false;
  }

  #wait(ms: number): void {
    for (let left = ms; left > 0 && this.#stage.violation === undefined; left -= REDIAL_MS) {
      this.#stage.run(Math.min(left, REDIAL_MS));
      this.#relink(0.8);
    }
  }

  #relink(probability: number): void {
    const stage = this.#stage;
    const { random } = stage;
    const dials = (name: string): boolean =>
      this.#links.get(name)?.isUp !== true &&
      this.#outages.mayDial(name) &&
      (this.#interrupted(name) !== undefined || random.chance(probability));
    const dial = (client: Party, uplink?: Uplink): void => {
      const former = this.#interrupted(client.name);
      // The client returns to the member that has kept the message, which is out of date by then.
      if (former !== undefined && !stage.isCalm) for (const key of KEYS) former.write(key);
      const { host, door } = former ?? random.pick(this.#members);
      this.#links.set(client.name, WireEnd.lay(stage, client, party(host, door), uplink));
    };
    const [first, second] = [this.#members[0].host, this.#members[1]?.host];
    if (second !== undefined && dials("m0"))
      this.#links.set("m0", WireEnd.lay(stage, party(first, first.core), party(second, second.core)));
    for (const { host, port } of this.#devices) {
      if (!dials(host.name)) continue;
      const isNarrow = stage.fault("narrow uplink", 0.3);
      dial(
        party(host, port),
        isNarrow ? { bytesPerMs: random.pick([3, 20]), windowBytes: random.pick([300, 2000]) } : undefined,
      );
    }
    if (!stage.isCalm && dials("mal")) dial({ name: "mal", incarnation: "0000000000000000", port: this.#intruder });
    stage.run(0);
  }

  /** The member whose transfer to or from this client was cut. */
  #interrupted(client: string): Member | undefined {
    const link = this.#links.get(client);
    return link?.wasTransferring === true ? this.#members.find(({ host }) => host.name === link.peer) : undefined;
  }

  #act(): void {
    const stage = this.#stage;
    const { random } = stage;
    const [key, device, member] = [random.pick(KEYS), random.pick(this.#devices), random.pick(this.#members)];
    if (this.#changeRights(key, member) || this.#outages.strike(device, member)) return;
    if (stage.fault("hostile message", 0.2)) this.#intruder.act(key, member.host.core);
    else if (stage.fault("failing application", 0.004)) this.#failApplication(key, member);
    else if (stage.fault("deletion", 0.04)) random.pick([device, member]).delete(key);
    else if (stage.fault("closing", 0.1)) device.close(key);
    else if (stage.fault("pinning", 0.05)) device.togglePin();
    else if (stage.fault("forgetting", 0.05)) device.forget(key);
    else if (random.chance(0.15)) member.write(key);
    else device.write(key);
  }

  /** The member goes on writing, so a link whose rights outlast the outage would show. */
  #failApplication(key: string, member: Member): void {
    this.#accounts.failsUntil = this.#stage.timeline.now + APPLICATION_OUTAGE_MS;
    for (let left = 4; left > 0; left--) {
      this.#wait(APPLICATION_OUTAGE_MS / 4 - HEARTBEAT_MS);
      member.write(key);
    }
  }

  #changeRights(key: string, { host }: Member): boolean {
    const stage = this.#stage;
    const user = stage.random.pick([...this.#devices.map(({ login }) => login.user), "mal"]);
    if (stage.fault("changed level", 0.15)) this.#accounts.redraw(user, key);
    else if (stage.fault("revoked credential", 0.02)) this.#accounts.revoke(user);
    else return false;
    if (!stage.fault("forgotten recheck", 0.2))
      host.core.members?.rechecks.send(stage.random.pick([user, ""]), stage.random.pick([key, ""]));
    return true;
  }

  /** Without faults, all must come right by itself, and still be so at the next look. Returns how long that took. */
  #heal(): number {
    const stage = this.#stage;
    stage.isCalm = true;
    stage.log?.("world", "is calm");
    this.#links.get("mal")?.cut();
    for (const member of this.#members) member.registerType();
    let [ms, wasSettled] = [0, false];
    for (; stage.violation === undefined; ms += 2 * HEARTBEAT_MS) {
      this.#relink(1);
      stage.run(2 * HEARTBEAT_MS);
      const unsettled = this.#unsettled();
      if (unsettled === undefined && wasSettled) break;
      wasSettled = unsettled === undefined;
      if (unsettled !== undefined && ms > HEALING_MS_MAX) stage.violate(...unsettled);
    }
    return ms;
  }

  #unsettled(): readonly [string, string] | undefined {
    const [{ host: first }, { host: second } = { host: first }] = this.#members;
    const differing = KEYS.find((key) => !isDeepStrictEqual(first.stateOf(key), second.stateOf(key)));
    if (differing !== undefined) return ["convergence", `the members differ in ${differing}`];
    return this.#devices.map((device) => device.unsettled(first)).find((found) => found !== undefined);
  }

  #judge(): void {
    const [{ host }] = this.#members;
    for (const key of KEYS) {
      const content = host.contentOf(key);
      const problem = content && findMisplaced(this.#ledger, key, host.core.groups.get(key)?.epoch ?? 1, content);
      if (problem !== undefined) this.#stage.violate("delivery", `in ${key}, ${problem}`);
    }
  }
}
