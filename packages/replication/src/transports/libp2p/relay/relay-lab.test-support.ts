import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestPeer, linked } from "../../../testing/test-peer.ts";
import { LOOPBACK, Lab } from "../lab.test-support.ts";
import type { Libp2pTransportOptions } from "../libp2p-transport.ts";
import { type Relay, type RelayOptions, startRelay } from "./relay-server.ts";
import { relays } from "./relays.ts";

/** Relays, and devices that listen nowhere. */
export class RelayLab extends Lab {
  async relay(options: Partial<RelayOptions> = {}): Promise<Relay> {
    const relay = await startRelay({ listen: [LOOPBACK], allow: "any", ...options });
    this.alsoStop(() => relay.close());
    return relay;
  }

  device(
    at: readonly string[],
    options: Libp2pTransportOptions = {},
    secrets?: Map<string, Uint8Array>,
  ): Promise<TestPeer> {
    return this.start({ listen: [], relays: relays(at), ...options }, secrets);
  }

  /** Two devices, of which the first has dialled the second. */
  async pair(at: readonly string[], options: Libp2pTransportOptions = {}): Promise<[TestPeer, TestPeer]> {
    const [a, b] = [await this.device(at, options), await this.device(at, options)];
    await a.transport.connect(b.address);
    await linked(a, b);
    return [a, b];
  }

  directory(): string {
    const path = mkdtempSync(join(tmpdir(), "coppice-relay-"));
    this.alsoStop(() => rmSync(path, { recursive: true, force: true }));
    return path;
  }
}

export function notices(peer: TestPeer, code: string): string[] {
  return peer.told.flatMap((told) => (told.kind === "notice" && told.code === code ? [told.message] : []));
}

/** Resolves once a frame of one peer has reached the other. */
export async function carries(from: TestPeer, to: TestPeer): Promise<void> {
  const count = to.frames.length;
  from.transport.send(from.linkTo(to), Uint8Array.of(1));
  await to.until("a frame", () => to.frames.length > count);
}
