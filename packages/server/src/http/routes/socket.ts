/**
 * Watching many groups over one WebSocket. Messages are JSON texts:
 *
 * | from   | message                                  | says                                                   |
 * |--------|------------------------------------------|--------------------------------------------------------|
 * | client | `{"watch": ID, "after": DIGEST}`         | tell the value of a group; `after` (optional) resumes  |
 * | client | `{"unwatch": ID}`                        | no longer                                              |
 * | server | `{"event": "value", "id", "digest", "value"}` | the value, now and after each change              |
 * | server | `{"event": "deleted", "id"}`             | the group is gone                                      |
 * | server | `{"event": "error", "id", "code", "detail"}` | the watch of `id` failed, or a message was refused |
 */
import { parseGroupId } from "@coppice/storage";
import type { FastifyInstance } from "fastify";
import { ServerError } from "../../error.ts";
import { parseExactJson } from "@coppice/crdt";
import { type RouteContext, findGroup } from "../groups/context.ts";
import { type Following, type Grant, forbidden } from "../../auth/grant.ts";
import { toProblem } from "../server/problem.ts";
import { GuardedSocket, MESSAGE_TOO_BIG } from "../server/sockets.ts";
import { type Watch, type WatchHub, type Watcher, encodedOnce } from "../groups/watch-hub.ts";

const WATCHES_MAX = 1000;
const MESSAGE_BYTES_MAX = 64 * 1024;

const messageOf = encodedOnce(({ event, data }) => `{"event":"${event}",${data.slice(1)}`);

interface Message {
  readonly watch?: unknown;
  readonly unwatch?: unknown;
  readonly after?: unknown;
}

/** The WebSocket. The guard has checked host, origin and token before the upgrade. */
export function socketRoutes(app: FastifyInstance, context: RouteContext, hub: WatchHub): void {
  app.get(
    "/v1/watch",
    {
      config: { needs: { scope: "read", over: "any", user: "any" }, isSocket: true },
      websocket: true,
      schema: {
        summary: "A WebSocket that watches groups; the token may also be the subprotocol `bearer.TOKEN`",
        tags: ["groups"],
        response: { 101: { type: "null", description: "Switches to the WebSocket protocol" } },
      },
    },
    (socket, request) => {
      void new SocketSession(new GuardedSocket(socket, request, context), context, hub, request.grant).run();
    },
  );
}

/** One watch that was asked for; it has a place in its group once that is open. */
interface Watched {
  place: Watch | undefined;
  readonly following: Following;
}

class SocketSession {
  readonly #socket: GuardedSocket;
  readonly #context: RouteContext;
  readonly #hub: WatchHub;
  readonly #grant: Grant;
  readonly #watches = new Map<string, Watched>();

  constructor(socket: GuardedSocket, context: RouteContext, hub: WatchHub, grant: Grant) {
    this.#socket = socket;
    this.#context = context;
    this.#hub = hub;
    this.#grant = grant;
  }

  async run(): Promise<void> {
    this.#socket.listen({
      message: (data, isBinary) => {
        if (data.length > MESSAGE_BYTES_MAX) this.#socket.close(MESSAGE_TOO_BIG, "BODY_TOO_LARGE");
        else void this.#receive(isBinary ? "" : data.toString());
      },
      drained: () => this.#resume(),
    });
    await this.#socket.closed;
    for (const id of this.#watches.keys()) this.#unwatch(id);
  }

  async #receive(text: string): Promise<void> {
    let id: string | undefined;
    try {
      const message = parse(text);
      if (typeof message.watch === "string") {
        id = message.watch;
        await this.#watch(id, typeof message.after === "string" ? message.after : undefined);
      } else if (typeof message.unwatch === "string") {
        this.#unwatch(message.unwatch);
      } else throw new ServerError("INVALID_REQUEST", 'a message is {"watch": ID} or {"unwatch": ID}');
    } catch (error) {
      this.#report(id, error);
    }
  }

  #report(id: string | undefined, error: unknown): void {
    const { code, detail } = toProblem(error);
    this.#socket.send(JSON.stringify({ event: "error", ...(id === undefined ? {} : { id }), code, detail }));
  }

  #unwatch(id: string): void {
    const watched = this.#watches.get(id);
    this.#watches.delete(id);
    watched?.place?.stop();
    watched?.following.stop();
  }

  async #watch(id: string, after: string | undefined): Promise<void> {
    if (this.#watches.has(id)) throw new ServerError("INVALID_REQUEST", `${id} is watched already`);
    if (this.#watches.size >= WATCHES_MAX) {
      throw new ServerError("INVALID_REQUEST", `a socket watches at most ${WATCHES_MAX} groups`);
    }
    const group = parseGroupId(id);
    const isUser = this.#grant.user !== undefined;
    if (!isUser) this.#grant.require("read", group);
    const check = (): void => {
      if (this.#grant.levelOf(group) !== "none" || !this.#isWatched(id, watched)) return;
      this.#unwatch(id);
      this.#report(id, forbidden("read"));
    };
    const watched: Watched = { place: undefined, following: this.#grant.follow(group, check) };
    this.#watches.set(id, watched);
    try {
      if (isUser) await watched.following.ready.then(check);
      if (this.#context.fleet !== undefined && this.#isWatched(id, watched)) await this.#context.fleet.find(group);
      if (!this.#isWatched(id, watched)) return;
      const place = await this.#hub.watch(
        findGroup(this.#context, id),
        this.#watcher(id, watched),
        after,
        this.#grant.user,
      );
      if (this.#isWatched(id, watched)) watched.place = place;
      else place.stop();
    } catch (error) {
      if (this.#isWatched(id, watched)) this.#unwatch(id);
      throw error;
    }
  }

  /** Whether it was not unwatched, and perhaps watched anew, while it was being opened; nor has the socket closed. */
  #isWatched(id: string, watched: Watched): boolean {
    return this.#watches.get(id) === watched;
  }

  #watcher(id: string, watched: Watched): Watcher {
    return {
      send: (event) => {
        if (this.#socket.isFull) return "refused";
        // Once a watch has ended, no recheck covers the values that still wait.
        const isWithdrawn = (): boolean => event.event === "value" && !this.#isWatched(id, watched);
        return this.#socket.send(messageOf(event), true, isWithdrawn) ? "more" : "last";
      },
      end: () => {
        if (this.#isWatched(id, watched)) this.#unwatch(id);
      },
    };
  }

  /** Each that was behind is told its value, as long as there is room. */
  #resume(): void {
    for (const { place } of this.#watches.values()) {
      if (this.#socket.isFull) return;
      place?.resume();
    }
  }
}

function parse(text: string): Message {
  try {
    const message: unknown = parseExactJson(text);
    return typeof message === "object" && message !== null ? message : {};
  } catch {
    return {};
  }
}
