// A transport of clients has one of two peer ids, depending on its relays (`identitiesAt`), and a share link may name the other.
// A handshake shows only one. So the node sends, on request, a signature of the id in use by the key of the other: its *alias*.
import type { Connection, PrivateKey } from "@libp2p/interface";
import { peerIdFromString } from "@libp2p/peer-id";
import { type Multiaddr, multiaddr } from "@multiformats/multiaddr";
import { utf8ToBytes } from "../../basics/bytes.ts";
import type { PeerId } from "../../transport.ts";
import { abortQuietly } from "./abort-quietly.ts";
import { peerOf, withoutPeer } from "./address.ts";
import type { HostNode } from "./host.ts";
import { isRelayed } from "./reach.ts";
import { StreamReader, withLength } from "./stream-reader.ts";

const PROTOCOL = "/coppice/alias/1";

function statement(inUse: PeerId): Uint8Array {
  return utf8ToBytes(`${PROTOCOL} ${inUse}`);
}

export function serveAlias(node: HostNode, alias: () => Promise<PrivateKey>): Promise<void> {
  let proof: Promise<Uint8Array> | undefined;
  // libp2p resets the stream if the handler rejects.
  return node.handle(PROTOCOL, async (stream) => {
    proof ??= alias().then((key) => key.sign(statement(node.peerId.toString())));
    stream.send(withLength(await proof));
    await stream.close();
  });
}

/** libp2p passes on only the message of this error, which differs between TLS and Noise. */
export function isOtherPeer(error: unknown): boolean {
  return (
    error instanceof Error && /unexpected peer|does not match expected remote (identity|peer id)/i.test(error.message)
  );
}

/** Connects to the peer that an address names, or to one that proves to have that alias. */
export async function dialWithAlias(
  address: Multiaddr,
  signal: AbortSignal,
  dial: (address: Multiaddr) => Promise<Connection>,
): Promise<Connection> {
  try {
    return await dial(address);
  } catch (error) {
    const named = peerOf(address);
    if (named === undefined || !isOtherPeer(error) || isRelayed(address.toString())) throw error;
    const connection = await dial(multiaddr(withoutPeer(address))).catch(() => undefined);
    if (connection === undefined) throw error;
    if (await hasAlias(connection, named, signal).catch(() => false)) return connection;
    abortQuietly(connection, new Error("another peer was dialled"));
    throw error;
  }
}

async function hasAlias(connection: Connection, alias: PeerId, signal: AbortSignal): Promise<boolean> {
  const stream = await connection.newStream(PROTOCOL, { signal });
  const proof = await new StreamReader(stream).message(signal);
  abortQuietly(stream, new Error("the request is settled"));
  return (await peerIdFromString(alias).publicKey?.verify(statement(connection.remotePeer.toString()), proof)) === true;
}
