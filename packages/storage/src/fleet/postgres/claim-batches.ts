// Takes and releases the claims of concurrent callers in shared statements.
import type { ClaimAnswer, SharedClaim } from "../shared-journal.ts";
import type { Era } from "./era.ts";
import { asBytes } from "./values.ts";

type Owned = Omit<SharedClaim, "lifetimeMs">;

const BATCH_MAX = 256;
/** With a second statement, one that hangs does not stop all callers. */
const RUNNING_MAX = 2;

export class ClaimBatches {
  readonly #era: Era;
  readonly #claims: Batches<SharedClaim, ClaimAnswer | undefined>;
  readonly #releases: Batches<Owned, unknown>;

  constructor(era: Era) {
    this.#era = era;
    this.#claims = new Batches((claims) => this.#claimAll(claims));
    this.#releases = new Batches<Owned, unknown>((claims) =>
      claims.length === 1
        ? era.call("release", ...columnsOf(claims).flat())
        : era.call("release_all", ...columnsOf(claims)),
    );
  }

  async claim(claim: SharedClaim): Promise<ClaimAnswer> {
    const answer = (await this.#claims.add(claim)) ?? (await this.#claimOne(claim));
    if (typeof answer !== "string") await this.#era.owe().confirm();
    return answer;
  }

  async release(claim: Owned): Promise<void> {
    await this.#releases.add(claim);
  }

  /** Of several names, those that have a row get no answer. */
  async #claimAll(claims: readonly SharedClaim[]): Promise<(ClaimAnswer | undefined)[]> {
    if (claims.length === 1) return await Promise.all(claims.map((claim) => this.#claimOne(claim)));
    const lifetimes = claims.map(({ lifetimeMs }) => lifetimeMs);
    const taken = new Set((await this.#era.call("claim_free", ...columnsOf(claims), lifetimes)).flat());
    return claims.map(({ kind, name, owner }) => (taken.has(`${kind} ${name} ${owner}`) ? "claimed" : undefined));
  }

  async #claimOne({ kind, name, owner, lifetimeMs }: SharedClaim): Promise<ClaimAnswer> {
    const [[isClaimed, body] = []] = await this.#era.call("claim", kind, name, owner, lifetimeMs);
    if (isClaimed === true) return "claimed";
    return body === null ? "busy" : asBytes(body);
  }
}

function columnsOf(claims: readonly Owned[]): string[][] {
  return (["kind", "name", "owner"] as const).map((column) => claims.map((claim) => claim[column]));
}

/** Gathers the items that are added together, or while earlier ones are running. */
class Batches<Item, Result> {
  readonly #run: (items: readonly Item[]) => Promise<readonly Result[]>;
  readonly #waiting: { item: Item; resolve: (result: Result | undefined) => void; reject: (error: unknown) => void }[] =
    [];
  #running = 0;

  /** `run` returns the results in the order of the items. */
  constructor(run: (items: readonly Item[]) => Promise<readonly Result[]>) {
    this.#run = run;
  }

  async add(item: Item): Promise<Result | undefined> {
    return await new Promise((resolve, reject) => {
      this.#waiting.push({ item, resolve, reject });
      queueMicrotask(() => void this.#drain());
    });
  }

  async #drain(): Promise<void> {
    // A full batch gains nothing by waiting here, and the pool limits its wait for a connection.
    while (this.#waiting.length >= (this.#running < RUNNING_MAX ? 1 : BATCH_MAX)) {
      const batch = this.#waiting.splice(0, BATCH_MAX);
      this.#running++;
      try {
        const results = await this.#run(batch.map(({ item }) => item));
        for (const [index, { resolve }] of batch.entries()) resolve(results[index]);
      } catch (error) {
        for (const { reject } of batch) reject(error);
      }
      this.#running--;
    }
  }
}
