// What a client compares with its server: its selection, as one section.
import type { Section } from "../../core/directory/section.ts";
import type { CoreEnvironment } from "../../core/peers/core-environment.ts";
import type { Peer } from "../../core/peers/peer.ts";
import { SELECTION, type Sections } from "../../core/sync/sections.ts";

export function clientSections(core: CoreEnvironment): Sections {
  return {
    of: (server) => [selectedSection(core, server)],
    get: (server, name) => (name === SELECTION ? selectedSection(core, server) : undefined),
  };
}

function selectedSection({ selection, groups }: CoreEnvironment, server: Peer): Section {
  // The server leaves out what it has not decided yet.
  const covers: Section["covers"] = (group) =>
    selection.replicates(group.key) && server.replicates(group) && !server.unanswered.has(group.key);
  // A client is not told which groups once existed.
  const hasTombstones = false;
  const index = groups.selected(
    SELECTION,
    selection.selections,
    (key, domain) => covers({ key, domain }),
    hasTombstones,
  );
  return { name: SELECTION, index, covers };
}
