/// <reference lib="dom" />
// Shows more live maps than a browser has connections to one host.
import { type LiveMap, createHttpClient } from "coppice/http-client";
import { type ReactNode, createElement, useSyncExternalStore } from "react";
import { createRoot } from "react-dom/client";

function Count({ map }: { readonly map: LiveMap<number> }): ReactNode {
  const count = useSyncExternalStore(map.subscribe, map.snapshot).get("count") ?? 0;
  return createElement("button", { onClick: () => void map.set("count", count + 1) }, count);
}

async function showMaps(url: string, token: string): Promise<void> {
  const client = createHttpClient({ urls: [url], token });
  const maps = Array.from({ length: 8 }, (_, index) => client.liveMap<number>(`m${index}`));
  await Promise.all(maps.map((map) => map.ready()));
  createRoot(document.body).render(maps.map((map, key) => createElement(Count, { map, key })));
}

Object.assign(globalThis, { showMaps });
