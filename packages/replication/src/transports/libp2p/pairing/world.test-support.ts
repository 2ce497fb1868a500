// Devices with the real pairing, storage format and signatures, whose messages and clocks a test controls.
import { ReplicationError } from "../../../error.ts";
import type { AdmittingTransport } from "../admission-types.ts";
import { Devices } from "./devices.ts";
import { encodeGreeting } from "./greeting.ts";
import type { AdmissionRoll } from "./roll.ts";

export class World {
  readonly #devices = new Map<string, Devices>();
  readonly secrets: Map<string, Uint8Array> = new Map();
  readonly notices: string[] = [];
  /** The number of answers that arrive before one is lost. */
  answersLeft: number = Infinity;

  /** Returns the peer id of a new device. */
  async add(): Promise<string> {
    const peer = "ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz".charAt(this.#devices.size).repeat(44);
    await this.restart(peer);
    return peer;
  }

  async restart(self: string): Promise<void> {
    await this.#devices.get(self)?.detach();
    const transport: Partial<AdmittingTransport> = {
      self,
      links: () => [],
      notice: (_code, message) => void this.notices.push(message),
      readSecret: async () => this.secrets.get(self),
      writeSecret: async (_name, bytes) => void this.secrets.set(self, bytes),
      greet: async ({ addresses: [host = ""], invite }, greeting) => {
        const answer = await this.at(host).handshake.answer(self, invite, greeting);
        if (this.answersLeft-- === 0) throw new ReplicationError("DIAL_FAILED", "lost");
        if (answer === undefined) throw new ReplicationError("NOT_ADMITTED", "refused");
        return answer;
      },
    };
    this.#devices.set(self, await Devices.open(transport as AdmittingTransport));
  }

  at(peer: string): Devices {
    const devices = this.#devices.get(peer);
    if (devices === undefined) throw new Error(`no device ${peer}`);
    return devices;
  }

  roll(peer: string): AdmissionRoll {
    return this.at(peer).store.roll;
  }

  /** The members according to a device, itself included. */
  view(peer: string): string[] {
    return [peer, ...this.roll(peer).members()].toSorted();
  }

  async invite(host: string): Promise<Uint8Array> {
    return (await this.at(host).store.invite("", Number.MAX_SAFE_INTEGER)).code;
  }

  async pair(host: string, joiner: string, code?: Uint8Array): Promise<void> {
    const { handshake, signal } = this.at(joiner);
    await handshake.join(host, { addresses: [host], invite: code ?? (await this.invite(host)) }, signal);
    await this.meet(host, joiner);
  }

  async remove(by: string, peer: string): Promise<void> {
    if (this.roll(by).admits(peer)) await this.at(by).store.ban(peer, "");
  }

  areLinked(one: string, other: string): boolean {
    return this.#accepts(one, other) && this.#accepts(other, one);
  }

  #accepts(host: string, peer: string): boolean {
    return this.roll(host).admits(peer) && !this.roll(host).isFormerCopy(peer, this.roll(peer).passes);
  }

  /** One device dials another, with vouchers if it is refused. Their rolls cross, as on a new link. */
  async meet(one: string, other: string): Promise<void> {
    if (!this.roll(one).admits(other)) return;
    if (!this.#accepts(other, one)) {
      await this.at(other).handshake.answer(one, new Uint8Array(0), encodeGreeting(this.roll(one), other));
    }
    if (!this.areLinked(one, other)) return;
    const [there, back] = [this.#details(one), this.#details(other)];
    for (const bytes of there) this.roll(other).takeDetails(one, bytes, () => {});
    for (const bytes of back) this.roll(one).takeDetails(other, bytes, () => {});
  }

  #details(peer: string): Uint8Array[] {
    const roll = this.roll(peer);
    return roll.encodeDetails([roll.own ?? [], roll.entries()].flat());
  }

  /** Lets devices meet until no roll changes. */
  async settle(peers: readonly string[] = [...this.#devices.keys()]): Promise<void> {
    const entries = (): unknown[] => peers.flatMap((peer) => this.roll(peer).entries());
    for (let round = 0; round < 20; round++) {
      const before = new Set(entries());
      for (const one of peers) for (const other of peers) await this.meet(one, other);
      if (entries().every((entry) => before.has(entry))) return;
    }
    throw new Error("the rolls keep changing");
  }
}
