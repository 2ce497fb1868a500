import { unpackFrame } from "../../core/wire/frames.ts";
import { decodeAnyMessage } from "../../core/wire/member-codec.ts";
import type { Message } from "../../core/wire/messages.ts";
import type { Link, Transport } from "../../transport.ts";

/** For a test that acts while a link is down, and then dials. A redial could end that moment before the test has seen it. */
export const NO_REDIALS = { redialMs: [1e9, 1e9] } as const;

function messagesOf(frame: Uint8Array): Message[] {
  return unpackFrame(frame).flatMap((bytes) => decodeAnyMessage(bytes) ?? []);
}

/** What a node sends on its links. It counts the bytes of fragments, and can delay frames, or fill or break the link. */
export class Line {
  bytes = 0;
  cuts = 0;
  requests = 0;
  /** Bytes of fragments after which each link breaks. */
  cutAfter = Infinity;
  /** While this is set, frames wait here from the first fragment on. */
  delayed: (() => void)[] | undefined;
  /** While this is set, the link is full after each fragment, until `drain` is called. */
  isNarrow = false;
  drain: () => void = () => {};
  readonly #passed = new WeakMap<Link, number>();
  #drained: (link: Link) => void = () => {};

  release(): void {
    for (const send of this.delayed?.splice(0) ?? []) send();
    this.delayed = undefined;
  }

  wrap(inner: Transport): Transport {
    const start: Transport["start"] = (context, options) => {
      const frame = (link: Link, bytes: Uint8Array): void => {
        this.requests += messagesOf(bytes).filter((it) => it.kind === "vector" && it.intent === "ask").length;
        context.events.frame(link, bytes);
      };
      this.#drained = (link) => context.events.drained(link);
      return inner.start({ ...context, events: { ...context.events, frame } }, options);
    };
    const own = { start, send: (link: Link, frame: Uint8Array) => this.#send(inner, link, frame) };
    return new Proxy(inner, {
      get(target, name) {
        const value = Reflect.get(own, name) ?? Reflect.get(target, name);
        return typeof value === "function" ? value.bind(target) : value;
      },
    });
  }

  #send(inner: Transport, link: Link, frame: Uint8Array): boolean {
    const passed = this.#passed.get(link) ?? 0;
    if (passed >= this.cutAfter) return true;
    const bytes = messagesOf(frame)[0]?.kind === "fragment" ? frame.length : 0;
    this.bytes += bytes;
    this.#passed.set(link, passed + bytes);
    if (this.delayed !== undefined && bytes + this.delayed.length > 0) this.delayed.push(() => inner.send(link, frame));
    else inner.send(link, frame);
    this.drain = () => this.#drained(link);
    if (passed + bytes < this.cutAfter) return !this.isNarrow || bytes === 0;
    // The receiver ends the link on this frame, so everything before it has arrived.
    inner.send(link, Uint8Array.of(0));
    this.cuts++;
    return true;
  }
}
