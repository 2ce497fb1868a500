// Shows the messages of a transport.
import { type Message, decodeMessage, unpackFrame } from "@coppice/replication/testing";
import type { Transport } from "coppice";

export interface Listeners {
  /** Called before the node gets the message. */
  received(message: Message): void;
  readonly sent: ((message: Message) => void) | undefined;
}

export function tap(transport: Transport, { received, sent }: Listeners): Transport {
  const [start, send] = [transport.start.bind(transport), transport.send.bind(transport)];
  transport.start = (context, options) => {
    const frame: typeof context.events.frame = (link, bytes) => {
      messagesOf(bytes).forEach(received);
      context.events.frame(link, bytes);
    };
    const events = new Proxy(context.events, {
      get: (target, name): unknown => (name === "frame" ? frame : Reflect.get(target, name)),
    });
    return start({ ...context, events }, options);
  };
  transport.send = (link, bytes) => {
    if (sent !== undefined) messagesOf(bytes).forEach(sent);
    return send(link, bytes);
  };
  return transport;
}

function messagesOf(frame: Uint8Array): Message[] {
  return unpackFrame(frame).flatMap((bytes) => decodeMessage(bytes) ?? []);
}

export function formatMessage({ kind, ...fields }: Message): string {
  const plain = (_: string, value: unknown): unknown => {
    if (value instanceof Uint8Array) return `${value.length} bytes`;
    return typeof value === "object" && value !== null && Symbol.iterator in value
      ? [...(value as Iterable<unknown>)]
      : value;
  };
  return `${kind} ${JSON.stringify(fields, plain).replaceAll('"', "")}`;
}
