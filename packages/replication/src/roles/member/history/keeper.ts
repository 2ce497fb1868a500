// Starts the history of a member, and joins its parts.
import { Archive, type GroupId, type GroupStorage, domainOf, encodeGroupId, formatGroupId } from "@coppice/storage";
import { invalid } from "../../../basics/option-checks.ts";
import type { Group } from "../../../core/directory/group.ts";
import { subdocumentPrefix } from "../../../core/group/subdocument-ids.ts";
import type { MemberProtocol } from "../../../core/member-protocol.ts";
import { nodeDigits } from "../../../core/node-name.ts";
import type { Peer } from "../../../core/peers/peer.ts";
import type { HistoryMessage } from "../../../core/wire/messages.ts";
import type { Driver } from "../../../node/driver.ts";
import type { LocalRole } from "../../../node/local-role.ts";
import { policyOf } from "../../../node/settings.ts";
import type { Author, ErasureReport } from "./api.ts";
import { Authors } from "./authors.ts";
import { Erasures } from "./erasures.ts";
import { Exchange } from "./exchange.ts";
import { History } from "./history.ts";
import { Past } from "./past.ts";
import type { StartScratch } from "./past-node.ts";
import { timesOf } from "./timeline.ts";

const TICK_MS = 10_000;
/** One mistake may delete many groups. */
const NOTICE_MS = 60_000;

interface Services {
  readonly storage: GroupStorage;
  readonly members: MemberProtocol;
}

/** Call before the first commit. Undefined for a storage that cannot keep a history. */
export async function openHistory(role: LocalRole, services: Services): Promise<HistoryKeeper | undefined> {
  if (services.storage.keepHistory === undefined) return undefined;
  const keeper = new HistoryKeeper(role, services);
  await keeper.erasures.load();
  return keeper;
}

export class HistoryKeeper {
  readonly role: LocalRole;
  readonly driver: Driver;
  readonly exchange: Exchange;
  readonly past: Past;
  readonly authors: Authors;
  readonly erasures: Erasures;
  readonly history: History = new History(this);
  /** See `RevertEnvironment.spared`. */
  readonly spared: Set<string> = new Set();
  /** Set by `createNode`. */
  startScratch: StartScratch | undefined;
  readonly #services: Services;
  #archives: Archive[] = [];
  #reverting: Promise<unknown> = Promise.resolve();
  #noticedAt = -Infinity;

  constructor(role: LocalRole, services: Services) {
    const { driver } = role;
    [this.role, this.driver, this.#services] = [role, driver, services];
    this.exchange = new Exchange(driver);
    this.past = new Past(this);
    this.authors = new Authors(this);
    this.erasures = new Erasures(this);
    services.storage.keepHistory?.((store) => {
      const archive = new Archive(store, {
        now: driver.options.now,
        timesOf,
        keepMs: (id, key) => this.#keepMs(id, key),
        isErasing: (key) => this.erasures.isErasing(key),
        lost: (reason, group) => this.#notice(reason, group),
      });
      this.#archives = [...this.archives(), archive];
      return archive;
    });
    const timer = setInterval(() => void this.tick(), TICK_MS);
    timer.unref?.();
    driver.onStop(() => clearInterval(timer));
    driver.closing.before.push(async () => {
      if (services.members.membership.phase === "left")
        await Promise.allSettled(this.archives().map((each) => each.erase("")));
    });
  }

  /** Undefined leaves it to the storage. A device that fetches on demand keeps nothing, and an expired key is meant to be gone. */
  #keepMs(id: GroupId, key: string): number | undefined {
    const { options } = this.driver;
    const { historyMs, expireAfterMs } = policyOf(options, domainOf(id), key);
    return options.replicate === undefined ? (historyMs ?? (expireAfterMs === undefined ? undefined : 0)) : 0;
  }

  /** Whether a group's writes get marks. They are written with its journal, so a low disk takes none. */
  keepsHistory({ id, key }: Group): boolean {
    const { durable, buffered } = this.driver.storage.durability(id);
    const keepMs = this.#keepMs(id, key) ?? (durable && buffered !== true ? 1 : 0);
    return keepMs > 0 && !this.#archives.some(({ isPaused }) => isPaused);
  }

  readonly archives = (): readonly Archive[] => this.#archives.filter(({ isOpen }) => isOpen);

  async archiveOf(id: GroupId): Promise<Archive> {
    const archive = await this.#services.storage.archiveOf?.(id);
    if (archive === undefined) throw invalid(`the storage of group ${formatGroupId(id)} keeps no history`);
    return archive;
  }

  readonly memberOf = (digits: string): string | undefined => {
    const { known } = this.#services.members.membership;
    return [this.driver.id, ...known.ids, ...known.former()].find((id) => nodeDigits(id) === digits);
  };

  /** The history whose reverts are an author's. */
  historyOf(author: Author): History {
    return new History(this, author);
  }

  /** A second click on Undo must find the mark of the first. */
  inTurn<Result>(revert: () => Promise<Result>): Promise<Result> {
    const result = this.#reverting.then(revert);
    this.#reverting = result.catch(() => {});
    return result;
  }

  /** Without a message, the peer has just been greeted. */
  onMessage(peer: Peer, message: HistoryMessage | undefined): void {
    if (message === undefined) void this.erasures.compare(peer);
    else this.exchange.onMessage(peer, message);
  }

  /** Resolves when the sweeps that were due have ended. */
  async tick(): Promise<void> {
    this.erasures.tick();
    await Promise.all(this.archives().map((archive) => archive.tick()));
  }

  async erase(
    selections: readonly string[],
    signal: AbortSignal | undefined,
    first?: () => Promise<void>,
  ): Promise<ErasureReport> {
    const confirmed = await this.erasures.erase(selections, { signal, silent: new Set() }, first);
    const members = [...this.#services.members.membership.known.lasting()];
    return { pending: members.filter((id) => !confirmed.includes(id)) };
  }

  /** Runs the deletion of a group, and erases that group and its subdocuments, but no other group below it. */
  eraseWith(id: GroupId, signal: AbortSignal | undefined, remove: () => Promise<void>): Promise<ErasureReport> {
    const subdocuments = subdocumentPrefix(id, "yjs");
    return this.erase([encodeGroupId(id), ...(subdocuments === undefined ? [] : [subdocuments])], signal, remove);
  }

  #notice(reason: string, group: GroupId | undefined): void {
    if (performance.now() - this.#noticedAt < NOTICE_MS) return;
    this.#noticedAt = performance.now();
    const what =
      group === undefined ? "the history was dropped" : `nothing was kept of the deleted group ${formatGroupId(group)}`;
    const message = `${what}, because ${reason}; free space, and until then undo mistakes at another member`;
    this.driver.notice("HISTORY_SHORT", message, group === undefined ? {} : { group });
  }
}
