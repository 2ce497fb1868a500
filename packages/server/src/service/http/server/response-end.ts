// Tells when a response has left, or never will.
import type { Socket } from "node:net";
import type { FastifyReply } from "fastify";

const open = new WeakMap<Socket, Set<() => void>>();

/** Calls `fn` once. It listens to the connection too, because a pipelined request is not told when that ends. */
export function atResponseEnd({ raw, request }: FastifyReply, fn: () => unknown): void {
  const { socket } = request.raw;
  if (socket.destroyed || raw.writableFinished) return void fn();
  const ends = open.get(socket) ?? endsAtClose(socket);
  const end = (): void => void (ends.delete(end) && fn());
  ends.add(end);
  raw.once("close", end);
}

/** The listener lives as long as the connection. As a closure of `atResponseEnd`, it would keep the first request and its body. */
function endsAtClose(socket: Socket): Set<() => void> {
  const ends = new Set<() => void>();
  open.set(socket, ends);
  socket.once("close", () => ends.forEach((end) => end()));
  return ends;
}
