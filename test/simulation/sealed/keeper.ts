// The server of a sealed world. It has no key, and may forge what it sends or refuse what it gets.
import { type AnyCrdtType, malformed, sealedLog } from "@coppice/crdt";
import { DEFAULT_LIMITS } from "@coppice/replication";
import { ClientProtocol, Run, WriteGuard, encodeMessage, packFrames } from "@coppice/replication/testing";
import { Host } from "../access/host.ts";
import type { Stage } from "../access/stage.ts";
import { type Port, type WireEnd, messagesOf } from "../access/wire.ts";
import { CONTROL_KEY, INNER, SEALED_KEYS, TAIL_BYTES_MIN } from "./content.ts";
import { Forger, boxesInState, isCheckpoint } from "./forger.ts";
import type { Marks } from "./marks.ts";

/** Large enough that no message of these worlds is fragmented. */
export const MESSAGE_BYTES_MAX = 100_000;
/** More than a change of these worlds has. */
const CHANGE_BYTES_MAX = 500;

export interface KeeperTraits {
  readonly forges: boolean;
  /** Refusals make devices rebase. */
  readonly refuses: boolean;
}

export class Keeper {
  readonly host: Host;
  /** For scripted tests: the next write is refused. */
  refusesNext = false;
  readonly #stage: Stage;
  readonly #marks: Marks;
  readonly #forger: Forger | undefined;
  #clients: ClientProtocol;
  /** True while a frame of a device is handled. Loading the journal must not fail. */
  #isReceiving = false;

  readonly door: Port = {
    linkUp: (link) => this.#clients.linkUp(link),
    linkDown: (link) => this.#clients.linkDown(link),
    drained: (link) => this.#clients.drained(link),
    frame: (link, bytes) => {
      for (const message of this.#forger === undefined ? [] : messagesOf(bytes))
        if (message.kind === "events" && message.group.key !== CONTROL_KEY)
          this.#forger?.saw(message.group.key, Run.decode(message.run));
      this.#isReceiving = true;
      this.#clients.frame(link, bytes);
      this.#isReceiving = false;
    },
  };

  constructor(stage: Stage, marks: Marks, { forges, refuses }: KeeperTraits) {
    this.#stage = stage;
    this.#marks = marks;
    this.#forger = forges ? new Forger(stage) : undefined;
    const type: AnyCrdtType = {
      ...sealedLog,
      apply: (state, delta, at) => {
        if (this.refusesNext) {
          this.refusesNext = false;
          throw malformed("refused");
        }
        if (refuses && this.#isReceiving && stage.random.chance(stage.isCalm ? 0 : 0.08)) throw malformed("refused");
        sealedLog.apply(state, delta, at);
      },
    };
    this.host = new Host(stage, "keeper", {
      options: () => ({ types: [type, INNER], limits: { ...stage.limits, clientMessageBytesMax: MESSAGE_BYTES_MAX } }),
      stored: () => marks.searchStore(this.host),
      check: () => {},
      effects: { notice: (code, message) => stage.log?.("keeper", `${code}: ${message}`) },
    });
    this.#clients = this.#serve();
  }

  #serve(): ClientProtocol {
    const later = (run: () => void): void => void this.#stage.timeline.schedule(1, this.host.whileAlive(run));
    return this.host.core.serve(
      (environment) =>
        new ClientProtocol(environment, {
          recheckIntervalMs: 600_000,
          guard: new WriteGuard({
            checks: [],
            groupBytesMax: DEFAULT_LIMITS.userGroupBytesMax,
            wrote: undefined,
            now: () => this.#stage.now(),
            notice: (code, message) => this.#stage.violate("protocol", `${code}: ${message}`),
          }),
          identify: (_peer, id, give) => later(() => give({ id })),
          decide: (_user, groups, give) => later(() => give(groups.map(() => "write"))),
          send: (link, frame) => this.#send(link as WireEnd, frame),
          pause: () => {},
          resume: () => {},
          drop: (peer) => this.#stage.violate("protocol", `the keeper ends its link to ${peer}`),
        }),
    );
  }

  #send(link: WireEnd, frame: Uint8Array): boolean {
    this.#marks.search("frame", frame, "of the keeper");
    const forger = this.#forger;
    if (forger === undefined) return link.send(frame);
    const forged = messagesOf(frame).flatMap((message) =>
      "group" in message && message.group.key !== CONTROL_KEY ? forger.forge(message) : message,
    );
    return packFrames(forged.map(encodeMessage), () => 0)
      .map((each) => link.send(each))
      .every(Boolean);
  }

  /** Cut the links first. */
  crash(): void {
    this.#stage.log?.("keeper", "starts again");
    this.host.start();
    this.#clients = this.#serve();
  }

  /** The encoded state of a group, which stays loaded; undefined until it is. */
  bodyOf(key: string): Uint8Array | undefined {
    const group = this.host.core.groups.get(key);
    if (group === undefined) return sealedLog.encode(sealedLog.create());
    this.host.core.load(group, () => {});
    group.watchers = 1;
    return group.engine?.snapshot()?.body;
  }

  /** The oracle of bounds, for the time after a device that could read everything has written. */
  checkBounds(devices: number): void {
    for (const key of SEALED_KEYS) {
      const boxes = boxesInState(this.bodyOf(key) as Uint8Array);
      const checkpoints = boxes.filter(isCheckpoint).map(({ bytes }) => bytes.length);
      const tail = boxes.reduce((sum, box) => sum + (isCheckpoint(box) ? 0 : box.bytes.length), 0);
      if (checkpoints.length > devices || tail > 1.5 * Math.max(TAIL_BYTES_MIN, ...checkpoints) + CHANGE_BYTES_MAX)
        this.#stage.violate(
          "bounds",
          `the keeper has checkpoints of [${checkpoints.join()}] bytes and a tail of ${tail}`,
        );
    }
  }
}
