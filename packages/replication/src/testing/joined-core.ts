// The core as simulations construct it: a member, unless its options make it a client.
import type { StoredGroup } from "@coppice/storage";
import { type ClientRoleEnvironment, ServerLink } from "../clients/protocol/link.ts";
import type { CoreOptions as BaseOptions } from "../core/core-options.ts";
import { Core as BaseCore } from "../core/core.ts";
import { ChangeLog } from "../core/directory/change-log.ts";
import { adoptScanned } from "../core/lifecycle/group-table.ts";
import { MemberProtocol, type ServingEnvironment, membersOf } from "../core/member-protocol.ts";
import { type ClientProtocol, clientsOf } from "../clients/serving/protocol.ts";

export interface CoreOptions extends BaseOptions {
  /** Makes this node a client of the one peer that it links to; needs `selections`. */
  readonly client?: ClientRoleEnvironment | undefined;
}

export class Core extends BaseCore {
  readonly serverLink: ServerLink | undefined = this.role instanceof ServerLink ? this.role : undefined;
  readonly members: MemberProtocol | undefined = membersOf(this);
  readonly changes: ChangeLog = this.members?.changes ?? new ChangeLog();
  readonly adopt: (stored: StoredGroup) => boolean;

  constructor(options: CoreOptions) {
    const { client } = options;
    super(options, (parts) => (client === undefined ? new MemberProtocol(parts) : new ServerLink(parts, client)));
    if (this.members === undefined) this.table.changeListeners.add((key) => this.changes.note(key));
    this.adopt = (stored) => adoptScanned(this.table, stored, options.now());
  }

  get clients(): ClientProtocol | undefined {
    return clientsOf(this);
  }

  serve(create: (environment: ServingEnvironment) => ClientProtocol): ClientProtocol {
    return this.join().serve(create);
  }

  verify(...question: Parameters<MemberProtocol["verify"]>): () => void {
    return this.join().verify(...question);
  }

  stability(...question: Parameters<MemberProtocol["stability"]>): () => void {
    return this.join().stability(...question);
  }

  /** The member's parts, which the constructor has made. */
  join(): MemberProtocol {
    if (this.members === undefined) throw new TypeError("only a member asks this");
    return this.members;
  }
}
