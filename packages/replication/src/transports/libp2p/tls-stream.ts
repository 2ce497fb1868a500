// The plain text of a TLS socket, as the kind of stream that libp2p puts its multiplexer on.
import type { AbortOptions, MessageStream } from "@libp2p/interface";
import { AbstractMessageStream, type SendResult } from "@libp2p/utils";
import { once } from "node:events";
import type { TLSSocket } from "node:tls";

type Pieces = Parameters<AbstractMessageStream["sendData"]>[0];

/** Ends with the connection below it, and for the same reason. The socket's errors are the caller's to handle. */
export class TlsStream extends AbstractMessageStream {
  readonly #socket: TLSSocket;
  readonly #below: MessageStream;
  #belowClosed: Promise<void> | undefined;

  constructor(socket: TLSSocket, below: MessageStream) {
    const { log, direction, inactivityTimeout, maxReadBufferLength } = below;
    super({ log, direction, inactivityTimeout, maxReadBufferLength });
    this.#socket = socket;
    this.#below = below;
    socket
      .on("data", (bytes: Buffer) => this.onData(bytes))
      .on("drain", () => this.safeDispatchEvent("drain"))
      .once("close", () => void this.#closeBelow());
    below.addEventListener("close", ({ error, local }) => {
      socket.destroy();
      if (error === undefined) this.onTransportClosed();
      else if (local === true) this.abort(error);
      else this.onRemoteReset();
    });
  }

  /** In one write: a frame's header and body would otherwise be two packets, and cost both sides a system call more. */
  sendData(pieces: Pieces): SendResult {
    return { sentBytes: pieces.byteLength, canSendMore: this.#socket.write(pieces.subarray()) };
  }

  sendPause(): void {
    this.#socket.pause();
  }

  sendResume(): void {
    this.#socket.resume();
  }

  sendReset(error: Error): void {
    this.#socket.destroy();
    this.#below.abort(error);
  }

  async close({ signal }: AbortOptions = {}): Promise<void> {
    if (!this.#socket.closed) {
      this.#socket.destroySoon();
      await once(this.#socket, "close", { signal });
    }
    await this.#closeBelow();
  }

  #closeBelow(): Promise<void> {
    return (this.#belowClosed ??= this.#below.close().catch((error: Error) => this.#below.abort(error)));
  }
}
