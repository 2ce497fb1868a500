// What a client says on a new link before it has heard anything.
import type { Link } from "../../transport.ts";
import type { CoreEnvironment } from "../../core/peers/core-environment.ts";
import type { Peer } from "../../core/peers/peer.ts";
import { encodeMessage } from "../../core/wire/message-codec.ts";
import type { AllSelections } from "../../core/wire/messages.ts";
import { LIST_LENGTH_MAX, encodeList, listHash, listText } from "../common/selection-list.ts";

/** This much fits into what a server lets wait for a credential; see `Client.wait`. */
const EARLY_MESSAGES_MAX = 250;
const EARLY_BYTES_MAX = 32_000;

/** How a greeting finds what was missed: by its sum, by a request for each selected group, or not at all. */
export type GreetingCheck = "sum" | "requests" | undefined;

export class Greeting {
  readonly #core: CoreEnvironment;
  /** The selections named on this link, in the order in which `levels` answers them. */
  listed: readonly string[] = [];
  /** Stands for the last server's process and what was selected there, which it may remember. */
  #former = "";
  #held: (() => void)[] = [];

  constructor(core: CoreEnvironment) {
    this.#core = core;
  }

  /** Until `release`, holds back the messages that the server would have no room for. */
  linkUp(server: Peer): void {
    let [count, bytes] = [0, 0];
    this.#held = [];
    server.holdsBack = (message, key) => {
      bytes += message.length;
      if (++count <= EARLY_MESSAGES_MAX && bytes <= EARLY_BYTES_MAX) return false;
      this.#held.push(() => server.post(message, key));
      return true;
    };
  }

  /** The server has accepted a credential. */
  release(server: Peer): void {
    if (server.holdsBack === undefined) return;
    server.holdsBack = undefined;
    for (const post of this.#held.splice(0)) post();
  }

  linkDown(link: Link): void {
    this.#former = markOf(link, listHash(listText([...this.#core.selection.selections].sort())));
  }

  /** Tells all selections. `requested`: the keys of the groups whose requests follow. */
  send(server: Peer, requested: readonly string[]): GreetingCheck {
    const { selection } = this.#core;
    this.listed = [...selection.selections].sort();
    const text = listText(this.listed);
    if (text === "" || text.length >= LIST_LENGTH_MAX) {
      selection.greet(server);
      return undefined;
    }
    const hash = listHash(text);
    const list = this.#former === markOf(server.link, hash) ? hash : encodeList(this.listed);
    this.#former = "";
    const sum = this.listed.every((key) => requested.includes(key)) ? undefined : this.#sum();
    for (const key of this.listed) server.unanswered.add(key);
    server.post(encodeMessage({ kind: "selections", list, sum }));
    return sum === undefined ? "requests" : "sum";
  }

  #sum(): AllSelections["sum"] {
    const { selection, groups } = this.#core;
    const index = groups.selected("", selection.selections, (key) => selection.replicates(key));
    // Journals that are still to be read are not in the sum: an impossible one brings the server's list.
    return groups.knowsDigests(index) ? index.sum() : { groups: 0, digest: [0, 1] };
  }
}

function markOf({ peer, incarnation }: Link, hash: number): string {
  return [peer, incarnation, hash].join();
}
