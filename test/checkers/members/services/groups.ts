// The groups that services write, and the requests that leave a mark in them or remove it.
import type { OperationsRequest } from "coppice/http-client";
import { canonical } from "../../../harness/canonical.ts";
import { type GroupView, type Kind, isTorn, marksOf } from "../groups.ts";
import type { Order } from "../program.ts";

export const [COUNTER, MAP, SET] = ["c/counter", "c/map", "c/set"];
/** The only domain with a roster. */
export const ROSTER_DOMAIN = "quorum";
export const ROSTER_COUNTER = `${ROSTER_DOMAIN}/counter`;
export const GROUPS: readonly string[] = [COUNTER, MAP, SET, ROSTER_COUNTER];

const kindOf = (group: string): Kind => group.replace(/^.*\//, "") as Kind;

export const pathOf = (group: string): string => `/v1/groups/${encodeURIComponent(group)}`;

export function requestOf({ group, action, mark, ack, timeoutMs }: Order): OperationsRequest {
  const waiting = { ...(ack && { ack }), timeoutMs };
  if (action === "remove") return { ...waiting, operations: [{ op: "delete", args: [mark] }] };
  if (group === MAP) return { ...waiting, type: "lwwmap", operations: [{ op: "set", args: [mark, mark] }] };
  if (group === SET) return { ...waiting, type: "orset", operations: [{ op: "add", args: [mark] }] };
  const paths = [[{ key: "total", type: "gcounter" }], ["each", { key: mark, type: "gcounter" }]];
  return { ...waiting, type: "struct", operations: paths.map((path) => ({ path, op: "increment" })) };
}

export function viewOf(group: string, value: unknown): GroupView {
  const kind = kindOf(group);
  return { epoch: 0, marks: marksOf(kind, value), isTorn: isTorn(kind, value), fingerprint: canonical(value) };
}
