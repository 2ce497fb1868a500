import type { MetricsRegistry } from "../../../basics/metrics.ts";

/** Why a relay has refused a request. */
export type RelayRefusal = "not-allowed" | "reservations-full" | "circuits-full" | "no-reservation" | "malformed";

/** The metrics of a relay. Totals start at 0 with the relay. */
export interface RelayStatus {
  /** Open connections, with and without a reservation. */
  readonly connections: number;
  /** Devices that can be dialled through the relay. */
  readonly reservations: number;
  readonly circuits: number;
  /** Bytes that circuits hold for a slow reader. */
  readonly bufferedBytes: number;
  /** Total of the bytes that circuits have passed on, in both directions. */
  readonly forwardedBytes: number;
  /** Total of the reservations that were granted or renewed. */
  readonly grants: number;
  /** Totals of refused requests. */
  readonly refusals: Readonly<Record<RelayRefusal, number>>;
}

const FIGURES = [
  ["gauge", "connections", "connections", "Open connections of devices"],
  ["gauge", "reservations", "reservations", "Devices that can be dialled through this relay"],
  ["gauge", "circuits", "circuits", "Open circuits between two devices"],
  ["gauge", "bufferedBytes", "buffered_bytes", "Bytes that circuits hold for a slow reader"],
  ["counter", "forwardedBytes", "forwarded_bytes_total", "Bytes that circuits have passed on"],
  ["counter", "grants", "grants_total", "Reservations that were granted or renewed"],
] as const;

export function exportRelayMetrics(registry: MetricsRegistry, status: () => RelayStatus): void {
  for (const [kind, figure, name, help] of FIGURES) {
    registry[kind]({ name: `coppice_relay_${name}`, help, labels: [] }, () => [
      { value: status()[figure], labels: {} },
    ]);
  }
  registry.counter({ name: "coppice_relay_refusals_total", help: "Refused requests", labels: ["reason"] }, () =>
    Object.entries(status().refusals).map(([reason, value]) => ({ value, labels: { reason } })),
  );
}
