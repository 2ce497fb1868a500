// Offers to recover the changes that the server did not get.
import type { SupersededContent } from "coppice";
import { setAsideWrites } from "coppice/collections";
import { useSaveState } from "coppice/react";
import { supersededDoc } from "coppice/yjs";
import { type ReactNode, useEffect, useState } from "react";
import { notes, shares, text } from "../model.ts";
import { summarize } from "./library.ts";
import type { Workspace } from "./workspace.ts";

interface Offer {
  readonly workspace: Workspace;
  readonly state: SupersededContent;
  readonly discard: () => Promise<unknown>;
}

export function SetAside({ workspace }: { workspace: Workspace }): ReactNode {
  const { node } = workspace;
  const { setAside, status } = useSaveState(node);
  const [states, setStates] = useState<readonly SupersededContent[]>([]);
  const read = async (): Promise<void> => {
    const listed = await node.superseded();
    const found = await Promise.all(listed.map(({ id, epoch, serial }) => node.readSuperseded(id, epoch, serial)));
    setStates(found.filter((state) => state !== undefined));
  };
  // A state gains writes until the server has judged all that were waiting.
  useEffect(() => void read().catch(console.warn), [setAside, status]);
  const discard = (...some: SupersededContent[]): Promise<void> =>
    Promise.all(some.map(({ id, epoch, serial }) => node.removeSuperseded(id, epoch, serial))).then(read);
  // An image consists of many groups, which share one banner.
  const images = states.filter(({ id }) => id[0] === "images");
  const others = states.filter(({ id }) => id[0] !== "images");
  return (
    <>
      {others.map((state) => {
        const Banner = state.type === text.name ? Note : Rows;
        const key = `${String(state.id)} ${state.epoch} ${state.serial}`;
        return <Banner key={key} workspace={workspace} state={state} discard={() => discard(state)} />;
      })}
      {images.length > 0 && (
        <div role="alert" className="banner">
          <span>The server refused images that you added. They are only on this device.</span>
          <button onClick={() => void discard(...images)}>Discard images</button>
        </div>
      )}
    </>
  );
}

function Note({ workspace, state, discard }: Offer): ReactNode {
  const [doc] = useState(() => supersededDoc(state));
  return (
    <div role="alert" className="banner">
      <span>
        Your last changes to “{summarize(doc).title.slice(0, 60)}” were not accepted: the note was deleted, or you may
        no longer edit it.
      </span>
      <button onClick={() => void workspace.create(doc).then(discard)}>Keep as my note</button>
      <button onClick={() => void discard()}>Discard</button>
    </div>
  );
}

/** Rows are not written back unseen: an old row of `shares` would grant access again. */
function Rows({ state, discard }: Offer): ReactNode {
  const href = `data:application/json,${encodeURIComponent(JSON.stringify(state.value, undefined, 2))}`;
  const writes = [...setAsideWrites(notes, state), ...setAsideWrites(shares, state)];
  return (
    <div role="alert" className="banner">
      <span>The server lacks some changes to your lists of notes and shares.</span>
      <ul>
        {writes.map(({ id, time, keys, reason }) => (
          <li key={id}>
            {new Date(time).toLocaleString()}, {keys.map((key) => key.join("/")).join(", ")}: {reason}
          </li>
        ))}
      </ul>
      <a href={href} download="lists.json">
        Download this device’s copy
      </a>
      <button onClick={() => void discard()}>Discard</button>
    </div>
  );
}
