import { Reassembly, reservedBytes } from "../core/wire/frames.ts";

/** Has the released getter that is a free function for a node, so that pages need not download it. */
export class ReleasedReassembly extends Reassembly {
  /** The most memory that the message can use before its next fragment. */
  get bytes(): number {
    return reservedBytes(this);
  }
}
