export type { Relays } from "../relays-option.ts";
export { type Relay, type RelayOptions, startRelay } from "./relay-server.ts";
export type { RelayRefusal, RelayStatus } from "./relay-status.ts";
export { relays } from "./relays.ts";
