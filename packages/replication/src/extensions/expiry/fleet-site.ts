// Expiry in a fleet: the server that holds a claim follows the groups, and dates its marks by the database's clock.
import type { SharedClaim } from "@coppice/storage/fleet";
import { bytesToHex, randomBytes } from "../../basics/bytes.ts";
import type { GroupView } from "../../core/directory/group.ts";
import type { FleetServer } from "../../roles/fleet/fleet-server.ts";
import { Marks } from "./marks.ts";
import type { Site } from "./site.ts";

const [KIND, CLAIM, CLOCK_ID] = ["expiry", "expirer", "fleet"];
const LEASE_MS = 10_000;
const RENEW_MS = 2000;
const PAGE = 1000;

export class FleetSite implements Site {
  readonly #fleet: FleetServer;
  readonly #prefix: string;
  readonly #claim: SharedClaim;
  readonly #unsaved = new Map<string, Marks | undefined>();
  #release: (() => void) | undefined;
  /** The database has read `time` between these two readings of `performance.now()`. */
  #reading = { time: 0, askedAt: 0, answeredAt: 0 };

  /** Each prefix has a claim of its own, so a new policy applies before all servers have it. */
  constructor(fleet: FleetServer, prefix: string) {
    this.#fleet = fleet;
    this.#prefix = prefix;
    this.#claim = { kind: CLAIM, name: prefix, owner: bytesToHex(randomBytes(8)), lifetimeMs: LEASE_MS };
  }

  /** Takes or renews the claim. Resolves to false if another server has it. */
  async claim(): Promise<boolean> {
    const { journal } = this.#fleet;
    if ((await journal.claim(this.#claim)) !== "claimed") return false;
    const askedAt = performance.now();
    this.#reading = { askedAt, time: (await journal.now?.()) ?? Date.now(), answeredAt: performance.now() };
    return true;
  }

  async *open(): AsyncGenerator<(readonly [string, Marks | undefined])[]> {
    for (let after: string | undefined = ""; after !== undefined;) {
      const range: { prefix: string; after: string; limit: number } = { prefix: this.#prefix, after, limit: PAGE };
      const records = await this.#fleet.journal.listKept(KIND, range);
      yield records.map(({ name, body }) => [name, Marks.decode(body, CLOCK_ID)]);
      after = records[PAGE - 1]?.name;
      await this.tick();
    }
    this.#release = this.#fleet.hold(this.#prefix);
  }

  async tick(): Promise<void> {
    if (performance.now() - this.#reading.askedAt >= RENEW_MS && !(await this.claim()))
      throw new Error("another server has taken over");
    await this.#store();
  }

  async close(): Promise<void> {
    this.#release?.();
    await this.#store();
    await this.#fleet.journal.release(this.#claim);
  }

  async #store(): Promise<void> {
    const changes = Array.from(this.#unsaved, ([name, marks]) => ({ name, body: marks?.encode(CLOCK_ID) }));
    this.#unsaved.clear();
    for (let start = 0; start < changes.length; start += PAGE) {
      const records = { kind: KIND, changes: changes.slice(start, start + PAGE) };
      await this.#fleet.journal.append({ claims: [this.#claim], records });
    }
  }

  save(key: string, marks: Marks | undefined): void {
    this.#unsaved.set(key, marks);
  }

  now(): number {
    return this.#reading.time + performance.now() - this.#reading.answeredAt;
  }

  latest(): number {
    return Math.ceil(this.#reading.time + performance.now() - this.#reading.askedAt);
  }

  find(key: string): Promise<void> {
    return this.#fleet.lookUp(key, false, undefined);
  }

  rank(): number {
    return 0;
  }

  async catchUp({ key }: GroupView): Promise<undefined> {
    await this.find(key);
    return undefined;
  }
}
