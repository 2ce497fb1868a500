import { chainRun } from "../events/upcoming.ts";
import type { Events, Message } from "../wire/messages.ts";

/** Notes which runs of a frame follow each other in one group. */
export function chainMessages(messages: readonly (Message | undefined)[]): void {
  let last: Events | undefined;
  for (const message of messages) {
    if (message?.kind !== "events") continue;
    if (last?.group.key === message.group.key) chainRun(last.run, message.run);
    last = message;
  }
}
