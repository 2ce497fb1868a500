import type { Connection, Stream } from "@libp2p/interface";
import { unref } from "#platform";
import type { Link, PeerId } from "../../transport.ts";
import { Channel } from "./channel.ts";
import { isRelayed } from "./reach.ts";
import { type FrameType, type Hello, PROTOCOL_WITH_MEMBERS } from "./wire.ts";

/** What a session tells the table it belongs to. */
export interface SessionEvents {
  data(session: Session, body: Uint8Array): void;
  /** The frames that came together have been told. */
  delivered(): void;
  control(session: Session, type: FrameType, body: Uint8Array): void;
  arriving(session: Session): void;
  credited(session: Session, pendingBytes: number): void;
  drained(session: Session): void;
  ended(session: Session, problem: Error | undefined): void;
}

/**
 * - `greeting`: waits for the other side's hello
 * - `waiting`: waits for the decision, which is ours (a standing link is being probed) or the other side's
 * - `up`: carries the link
 * - `retired`: another process has taken over; kept for a moment to learn whether the old one is alive
 * - `ended`: for nothing any more
 */
export type SessionState = "greeting" | "waiting" | "up" | "retired" | "ended";

/** One stream on its way to being the link with a peer, and after. */
export class Session {
  declare readonly peer: PeerId;
  /** Where the other end of the connection is. */
  declare readonly remoteAddress: string;
  declare readonly isRelayed: boolean;
  /** Whether the stream's protocol has MEMBERS frames. */
  declare readonly carriesMembers: boolean;
  declare readonly connection: Connection;
  declare readonly channel: Channel;
  state: SessionState = "greeting";
  hello: Hello | undefined;
  link: Link | undefined;
  /** The number under which the deciding side accepted this stream. */
  decision = 0;
  timer: NodeJS.Timeout | undefined;
  /** Settles the dial that made this stream; absent where the other side dialled. */
  declare readonly outcome: { resolve(link: Link): void; reject(error: Error): void } | undefined;

  constructor(stream: Stream, connection: Connection, events: SessionEvents, outcome: Session["outcome"]) {
    this.peer = connection.remotePeer.toString();
    this.remoteAddress = connection.remoteAddr.toString();
    this.isRelayed = isRelayed(this.remoteAddress);
    this.carriesMembers = stream.protocol === PROTOCOL_WITH_MEMBERS;
    this.outcome = outcome;
    this.connection = connection;
    this.channel = new Channel(stream, connection, {
      data: (body) => events.data(this, body),
      delivered: () => events.delivered(),
      control: (type, body) => events.control(this, type, body),
      arriving: () => events.arriving(this),
      credited: (pendingBytes) => events.credited(this, pendingBytes),
      drained: () => events.drained(this),
      ended: (problem) => events.ended(this, problem),
    });
  }

  /** Runs `run` unless the session gets another timer or ends first. */
  after(delayMs: number, run: () => void): void {
    clearTimeout(this.timer);
    this.timer = unref(setTimeout(run, delayMs));
  }

  end(): void {
    clearTimeout(this.timer);
    this.state = "ended";
  }
}
