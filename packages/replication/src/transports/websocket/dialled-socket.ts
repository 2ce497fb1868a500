// The part of the standard WebSocket that a client uses.
import type { Socket } from "./channel.ts";

export type MessageListener = (message: Uint8Array | string) => void;

export interface DialledSocket extends Socket {
  readonly protocol: string;
  addEventListener(type: "close", listener: (event: { readonly code: number; readonly reason: string }) => void): void;
  /** Browsers give no message. */
  addEventListener(type: "error", listener: (event: { readonly message?: string }) => void): void;
}
