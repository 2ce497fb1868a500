// Keeps frontiers short. A page that writes before its first sync follows nothing, so it would stay in the frontier.
import { type Transaction, writeNoOp } from "@coppice/crdt";
import type { GroupEngine } from "../../core/group/engine.ts";

export const FRONTIER_MAX = 16;

/** Call after a write of a client. Events of members must not cause this, or concurrent ones would cause each other. */
export function shortenFrontier(engine: GroupEngine): void {
  if (engine.frontier.length <= FRONTIER_MAX) return;
  const { type } = engine;
  const mutator = (state: unknown, transaction: Transaction) => () => writeNoOp(type, state, transaction);
  engine.mutate({ ...type, mutator }, (write: () => void) => write());
}
