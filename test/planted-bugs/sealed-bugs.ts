// Faults in encrypted groups, which the simulation must notice with `--sealed`.
import type { PlantedBug } from "./bugs.ts";

const bug = (name: string, oracle: string, file: string, find: string, replace: string): PlantedBug => ({
  name: `sealed: ${name}`,
  file: `crdt/dist/sealed/${file}.js`,
  find,
  replace,
  oracle,
  isOfSealed: true,
});

export const SEALED_BUGS: readonly PlantedBug[] = [
  bug("the actor is not authenticated", "integrity", "box", "writer.actor(at.actor);", ""),
  bug("all groups have one key", "integrity", "sealed-type", "[label, group, inner.name]", "[label, inner.name]"),
  bug("a box opens without those that it follows", "integrity", "opened", " && this.vector.includes(follows)", ""),
  bug(
    "a checkpoint covers locked boxes",
    "delivery",
    "box-writer",
    "body && vector.clone()",
    "body && boxes.changes.reduce((all, b) => (all.set(b.actor, Math.max(b.seq, all.get(b.actor))), all), vector.clone())",
  ),
  bug("no checkpoint is made", "bounds", "box-writer", "return tailBytes > this", "return false && tailBytes > this"),
  bug(
    "the inner delta reaches the engine",
    "secrecy",
    "box-writer",
    "outer.delta.raw(box.bytes);",
    "outer.delta.raw(box.bytes); outer.delta.raw(content.delta);",
  ),
];
