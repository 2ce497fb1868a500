// A store for `useSyncExternalStore` that holds a handle open while it has its subscriber.

export interface Closable {
  close(): void | Promise<void>;
}

export interface Opener<Handle> {
  open(signal: AbortSignal): Promise<Handle | undefined> | undefined;
  /** Closings that `open` waits for. The store adds its own. */
  readonly closing?: Set<Promise<void>>;
  /** Reports that something else has closed the handle. */
  watchClose?(handle: Handle, fn: () => void): unknown;
  /** Called after that, while the store has its subscriber. */
  readonly onClose?: (() => void) | undefined;
}

type Outcome<Handle> = { readonly handle: Handle } | { readonly error: unknown } | undefined;

export interface OpeningStore<Handle> {
  readonly subscribe: (onChange: () => void) => () => void;
  readonly getSnapshot: () => Outcome<Handle>;
}

/** Opens nothing until `subscribe`, which React calls neither on the server nor for a render that it discards. */
export function openingStore<Handle extends Closable>(opener: Opener<Handle>): OpeningStore<Handle> {
  let outcome: Outcome<Handle>;

  function subscribe(onChange: () => void): () => void {
    const life = new AbortController();
    const publish = (next: Outcome<Handle>): void => {
      if (life.signal.aborted || next === outcome) return;
      outcome = next;
      onChange();
    };
    const opened = open(opener, life.signal, publish);
    return () => {
      // A hidden <Activity> keeps its state, and must not show the closed handle when it becomes visible.
      publish(undefined);
      life.abort();
      // Closing starts in a microtask, after the cleanup functions of child components, which may still use the handle.
      const closed: Promise<void> = opened
        .then((handle) => handle?.close())
        // oxlint-disable-next-line no-console -- the component has unmounted, so no error boundary can show it
        .catch((error: unknown) => console.error(error))
        .finally(() => opener.closing?.delete(closed));
      opener.closing?.add(closed);
    };
  }

  return { subscribe, getSnapshot: () => outcome };
}

async function open<Handle>(
  opener: Opener<Handle>,
  signal: AbortSignal,
  publish: (outcome: Outcome<Handle>) => void,
): Promise<Handle | undefined> {
  // StrictMode cancels its first subscription synchronously, so that one ends here.
  await (opener.closing && Promise.all(opener.closing));
  if (signal.aborted) return undefined;
  try {
    const handle = await opener.open(signal);
    if (handle === undefined) return undefined;
    opener.watchClose?.(handle, () => {
      publish(undefined);
      // The handle is still closing, and an exception must not interrupt that.
      if (opener.onClose && !signal.aborted) queueMicrotask(opener.onClose);
    });
    publish({ handle });
    return handle;
  } catch (error) {
    publish({ error });
    return undefined;
  }
}
