// Keeps other tabs out of a database. WebKit releases the Web Locks of a page in the back/forward cache without notifying
// it, and later resumes the page. If another page has used the database in between, what this one has in memory is stale.
import { StorageError } from "../../error.ts";
import { lockLocation } from "../../platform/platform-browser.ts";
import { OPENER_KEY } from "../flat-keys.ts";
import type { IndexedDbConnection } from "./indexed-db-connection.ts";

const page = globalThis as Partial<EventTarget>;
const key = new TextEncoder().encode(OPENER_KEY);

/** Locks and opens a database. Returns a function that closes and unlocks it. */
export async function openLocked(location: string, connection: IndexedDbConnection): Promise<() => void> {
  const locks = [await lockLocation(location)];
  const life = new AbortController();
  const close = (): void => {
    life.abort();
    connection.close();
    for (const unlock of locks) unlock?.();
  };
  await connection.open().catch((error: unknown) => {
    close();
    throw error;
  });
  if (page.addEventListener === undefined) return close;

  const token = crypto.getRandomValues(new Uint8Array(8));
  // A database whose quota is used up must still open for reading.
  await connection.runNow("readwrite", (store) => store.put(token, key)).catch(() => undefined);
  const regain = async (): Promise<void> => {
    // This also fails in a browser that has kept the page's lock, so the token decides.
    const unlock = await lockLocation(location).catch(() => undefined);
    if (life.signal.aborted) return unlock?.();
    locks.push(unlock);
    const { result } = await connection.runNow("readonly", (store) => store.get(key));
    if (result?.join() === token.join()) return;
    unlock?.();
    throw new StorageError(
      "LOCKED",
      `another page used the storage ${location} while this one was away: reload the page`,
    );
  };
  const onShow = (event: Event): unknown => "persisted" in event && event.persisted && connection.waitFor(regain());
  page.addEventListener("pageshow", onShow, { signal: life.signal });
  return close;
}
