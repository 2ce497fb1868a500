import {
  type ConnectionEncrypter,
  type MessageStream,
  type SecureConnectionOptions,
  type SecuredConnection,
  type StreamMessageEvent,
  serviceCapabilities,
} from "@libp2p/interface";
import type { TLSComponents } from "@libp2p/tls";
import { constants } from "node:crypto";
import { Socket } from "node:net";
import type { Duplex } from "node:stream";
import { type SecureContext, TLSSocket, connect, createSecureContext } from "node:tls";
import { peerOfCertificate } from "./certificate.ts";
import { createLinkCertificate } from "./link-certificate.ts";
import { duplexOf } from "./stream-duplex.ts";
import { TlsStream } from "./tls-stream.ts";

const PROTOCOL = "/tls/1.0.0";
/** The multiplexer that stands for: not chosen in the handshake, but afterwards. */
const NO_MUXER = "libp2p";

/**
 * The TLS of libp2p (https://github.com/libp2p/specs/blob/master/tls/tls.md) on the TCP socket itself. That of
 * `@libp2p/tls` hands each record through two streams in JavaScript, which takes twice the time, and makes a certificate
 * for each connection. Those streams remain where there is no TCP socket: WebSockets, relays and networks with a key.
 */
export function socketTls(): (components: TLSComponents) => ConnectionEncrypter {
  return (components) => new SocketTls(components);
}

/** What a connection of `@libp2p/tcp` has beside its interface. */
interface TcpConnection extends MessageStream {
  readonly socket?: unknown;
  readonly readStatus?: unknown;
  /** Ends the socket at once, when the connection is aborted. */
  sendReset?: () => void;
}

async function createContext({ privateKey }: TLSComponents): Promise<SecureContext> {
  return createSecureContext({
    ...(await createLinkCertificate(privateKey)),
    minVersion: "TLSv1.3",
    maxVersion: "TLSv1.3",
    // No authority is asked, so those of the system need not be loaded.
    ca: [],
    // No session is resumed, and each ticket would hold the other side's whole certificate.
    secureOptions: constants.SSL_OP_NO_TICKET,
  });
}

class SocketTls implements ConnectionEncrypter {
  readonly protocol: string = PROTOCOL;
  readonly [serviceCapabilities]: string[] = ["@libp2p/connection-encryption"];
  readonly #components: TLSComponents;
  /** One for all connections, made while the node starts. */
  readonly #context: Promise<SecureContext>;

  constructor(components: TLSComponents) {
    this.#components = components;
    this.#context = createContext(components);
    // Told to whoever needs it.
    this.#context.catch(() => {});
  }

  get [Symbol.toStringTag](): string {
    return "@coppice/socket-tls";
  }

  async secureInbound(connection: MessageStream, options?: SecureConnectionOptions): Promise<SecuredConnection> {
    const settings = await this.#settings(options);
    const socket = (await takeSocket(connection)) ?? duplexOf(connection);
    const secure = new TLSSocket(socket, { ...settings, isServer: true, requestCert: true });
    return this.#secure(connection, socket, secure, options);
  }

  async secureOutbound(connection: MessageStream, options?: SecureConnectionOptions): Promise<SecuredConnection> {
    const settings = await this.#settings(options);
    const socket = (await takeSocket(connection)) ?? duplexOf(connection);
    return this.#secure(connection, socket, connect({ socket, ...settings }), options);
  }

  async #settings(options: SecureConnectionOptions | undefined) {
    const muxers =
      options?.skipStreamMuxerNegotiation === true ? [] : this.#components.upgrader.getStreamMuxers().keys();
    return {
      secureContext: await this.#context,
      // Certificates are self-signed, and say by an extension whose they are.
      rejectUnauthorized: false,
      ALPNProtocols: [...muxers, NO_MUXER],
    } as const;
  }

  async #secure(
    connection: MessageStream,
    below: Duplex,
    socket: TLSSocket,
    options: SecureConnectionOptions | undefined,
  ): Promise<SecuredConnection> {
    const fail = (error: Error): void => {
      socket.destroy();
      connection.abort(error);
    };
    socket.on("error", fail);
    // TLS has the handle now: the process would not survive that the socket is reset beside it.
    if (below instanceof Socket) (connection as TcpConnection).sendReset = () => void socket.destroy();
    else below.on("error", (error) => socket.destroy(error));
    try {
      await handshake(socket, options?.signal);
      const certificate = socket.getPeerX509Certificate();
      if (certificate === undefined) throw new Error("the other side has shown no certificate");
      const remotePeer = await peerOfCertificate(certificate, options?.remotePeer);
      const chosen = socket.alpnProtocol;
      const muxers = this.#components.upgrader.getStreamMuxers();
      const streamMuxer = typeof chosen === "string" && chosen !== NO_MUXER ? muxers.get(chosen) : undefined;
      const secured = new TlsStream(socket, connection);
      return { remotePeer, connection: secured, ...(streamMuxer !== undefined && { streamMuxer }) };
    } catch (error) {
      fail(error as Error);
      throw error;
    }
  }
}

/**
 * The TCP socket of a connection, to be read by whoever asks for it from now on; what was read already is put back.
 * Undefined when the connection has none, or something stands in between.
 */
async function takeSocket(connection: MessageStream): Promise<Socket | undefined> {
  const { socket, readStatus } = connection as TcpConnection;
  if (!(socket instanceof Socket) || socket.destroyed || readStatus !== "readable") return undefined;
  socket.pause();
  socket.removeAllListeners("data");
  const read: Uint8Array[] = [];
  const take = ({ data }: StreamMessageEvent): void => void read.push(data.subarray());
  // A connection tells a new listener in a microtask what it holds.
  connection.addEventListener("message", take);
  await Promise.resolve();
  connection.removeEventListener("message", take);
  if (read.length > 0) socket.unshift(Buffer.concat(read));
  return socket;
}

/** Resolves once both sides have the keys. */
function handshake(socket: TLSSocket, signal: AbortSignal | undefined): Promise<void> {
  signal?.throwIfAborted();
  return new Promise<void>((resolve, reject) => {
    const abort = (): void => reject(signal?.reason as Error);
    signal?.addEventListener("abort", abort);
    const end = (): void => signal?.removeEventListener("abort", abort);
    socket.once("secure", () => [end(), resolve()]);
    socket.once("error", (error) => [end(), reject(error)]);
    socket.once("close", () => [end(), reject(new Error("the connection was closed during the TLS handshake"))]);
  });
}
