// The node of a fleet's server.
import type { MemberInquiries } from "../member/member-inquiries.ts";
import type { NodeServices } from "../member/node-services.ts";
import { Node } from "../member/node.ts";
import type { Committer } from "./committer.ts";

export class FleetNode extends Node {
  readonly #committer: Committer;

  constructor(services: NodeServices, inquiries: MemberInquiries, committer: Committer) {
    super(services, inquiries);
    this.#committer = committer;
  }

  /** A commit also succeeds if it has left writes out, which their caller may not have awaited. */
  override async sync(...options: Parameters<Node["sync"]>): Promise<void> {
    const { rollback } = this.#committer;
    const former = rollback.lastRejection;
    await super.sync(...options);
    if (rollback.lastRejection !== undefined && rollback.lastRejection !== former) throw rollback.lastRejection;
  }
}
