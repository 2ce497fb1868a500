// Messages for one paired device. They are no methods of `Pairing`, so that pages without them do not load this.
import { isBytes } from "@coppice/crdt/realm";
import { invalid } from "../../../basics/option-checks.ts";
import type { PeerId } from "../../../transport.ts";
import { DevicePairing, type Pairing } from "./pairing.ts";

const MESSAGE_BYTES_MAX = 128 * 1024;

/** What {@link directMessages} returns. */
export interface DirectMessages {
  /**
   * Sends bytes on the link to a paired device, behind all removals that this device knows. Returns false if there is no such
   * link. Nothing confirms or repeats a message. Throws `INVALID_OPTIONS` for more than 128 KiB.
   */
  send(peer: PeerId, message: Uint8Array): boolean;
  /** Stops receiving. */
  close(): void;
}

/**
 * Exchanges occasional messages, such as keys, with single paired devices until the node closes. They travel on the encrypted
 * connection of the two devices, which proves the sender; no other node stores or reads them. A device without a receiver drops them.
 *
 * Throws `CLOSED` unless the node is running, and `INVALID_OPTIONS` if the pairing has a receiver already.
 */
export function directMessages(pairing: Pairing, receive: (peer: PeerId, message: Uint8Array) => void): DirectMessages {
  if (!(pairing instanceof DevicePairing) || typeof receive !== "function")
    throw invalid("directMessages takes the result of pairing() and a function");
  const devices = DevicePairing.devicesOf(pairing);
  const { transport } = devices;
  if (devices.received !== undefined) throw invalid("this pairing has a receiver of messages already; close it first");
  const deliver = async (peer: PeerId, message: Uint8Array): Promise<void> => receive(peer, message);
  const received = (devices.received = ({ peer }, message) => {
    if (!devices.admits(peer)) return;
    // A copy, because the frame shares its buffer with others.
    deliver(peer, new Uint8Array(message)).catch((error: unknown) =>
      transport.notice("SUBSCRIBER_FAILED", `the receiver of directMessages threw: ${String(error)}`),
    );
  });
  return {
    send(peer, message) {
      if (!isBytes(message) || message.length > MESSAGE_BYTES_MAX)
        throw invalid(`a message must be a Uint8Array of at most ${MESSAGE_BYTES_MAX} bytes`);
      const link = transport.links().find((each) => each.peer === peer);
      if (link === undefined || !devices.admits(peer)) return false;
      transport.send?.(link, message);
      return true;
    },
    close() {
      if (devices.received === received) delete devices.received;
    },
  };
}
