// Tells an undo history what a client's rebase has made of a replica's state.
import type { Dot, Successor } from "@coppice/crdt";
import { HeldWrites } from "../../clients/common/write-ids.ts";
import { Replica } from "./replica.ts";

/** Returns a function whose result is defined if the state was replaced since its last call. */
export function successorsOf(replica: Replica<unknown, unknown>): () => Successor | undefined {
  const host = Replica.host(replica);
  let [state, epoch] = [host.loaded?.state, host.epoch];
  return () => {
    const engine = host.loaded;
    if (engine === undefined || engine.state === state) return undefined;
    const { provisional } = host;
    // The events within an encrypted state have other numbers than those of its version vector.
    const continues = engine.epoch === epoch && provisional?.isJudged === true && !replica.type.encryption;
    [state, epoch] = [engine.state, engine.epoch];
    if (!continues) return "unrelated";
    const held = new HeldWrites(engine.vector);
    const find = (event: Dot): Dot | undefined =>
      provisional.notes.of(engine, event)?.omit ? undefined : held.find(event);
    return { state, find };
  };
}
