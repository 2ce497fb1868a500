// The holder's node, as the node of a tab sees it.
import type { AnyCrdtType } from "@coppice/crdt";
import { type GroupId, encodeGroupId } from "@coppice/storage";
import type { LoginStatus } from "../core/access/own-credentials.ts";
import type { Forwarded, HolderNode } from "../node/holder-node.ts";
import type { OpenOptions } from "../node/node-options.ts";
import type { Lag } from "../node/node-reports.ts";
import { Watchers } from "../node/watchers.ts";
import type { SignalOptions } from "../option-checks.ts";
import { unless } from "../waiting.ts";
import type { HolderStatus, News } from "./messages.ts";
import type { TabDriver } from "./tab-driver.ts";

export class HolderProxy implements HolderNode {
  readonly loginWatchers: Watchers<(status: LoginStatus) => void> = new Watchers();
  readonly #driver: TabDriver;

  constructor(driver: TabDriver) {
    this.#driver = driver;
    driver.link.onNews = (news) => this.#apply(news);
  }

  #apply(news: News): void {
    const driver = this.#driver;
    if (driver.isStopped) return;
    const former = this.status;
    driver.apply(news);
    const { peers, login } = this.status;
    for (const { id } of former.peers) if (!peers.some((peer) => peer.id === id)) driver.tellPeers("leave", id);
    for (const { id } of peers) if (!former.peers.some((peer) => peer.id === id)) driver.tellPeers("join", id);
    if (login === undefined || login === former.login) return;
    for (const watcher of this.loginWatchers) driver.guard("a watcher of the login", () => watcher(login));
  }

  get status(): HolderStatus {
    return this.#driver.holder;
  }

  lags(key: string | undefined): readonly Lag[] {
    return this.status.lags.filter(({ group }) => key === undefined || encodeGroupId(group) === key);
  }

  async open<Opened>(
    id: GroupId,
    type: AnyCrdtType,
    { recreate = false, ...options }: OpenOptions,
    here: (options: OpenOptions) => Promise<Opened>,
  ): Promise<Opened> {
    this.#driver.checkListed(type);
    try {
      await this.#driver.link.call("open", [id, type.name, recreate], options.signal);
      return await here(options);
    } finally {
      this.#driver.abandon(encodeGroupId(id));
    }
  }

  async call<Result>(
    method: Forwarded,
    argument: unknown,
    { signal, ...options }: SignalOptions = {},
  ): Promise<Result> {
    await unless(this.#driver.committed(), signal);
    return (await this.#driver.link.call("node", [method, argument, options], signal)) as Result;
  }

  async snapshot(id: GroupId | undefined, options: SignalOptions): Promise<void> {
    await this.call("snapshot", id, options);
    this.#driver.core.pipeline.check();
  }

  /** Not repeated after a takeover: a new holder asks for a credential anyway. */
  renewCredential(): void {
    this.#driver.link.post("node", ["renewCredential", undefined, {}]);
  }
}
