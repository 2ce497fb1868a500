// The hook for a provider of `coppice/yjs`. It does not import that module, because Yjs is optional.
import { ReplicationError } from "@coppice/replication";
import { useMemo, useSyncExternalStore } from "react";

/** The part of a `YjsProvider` that `useProvider` needs. */
export interface DocumentProvider {
  /** Adds a listener. */
  on(name: "mode" | "status" | "sync" | "replaced" | "error", listener: (value?: unknown) => void): void;
  /** Ends the provider and its listeners. */
  destroy(): void;
}

type Outcome<Provider> = { readonly provider: Provider } | { readonly error: unknown } | undefined;

const onServer = (): undefined => undefined;

/**
 * Creates a provider after the component has mounted, and destroys it on unmount or when a dependency changes:
 * `useProvider(() => node && new YjsProvider(node, ["notes", id], new Y.Doc()), [node, id])`. It calls `create` again
 * after the event `replaced`, and re-renders when `mode`, `status` or `synced` changes.
 *
 * Returns undefined on the server, at first, and after the node has closed. Rendering throws the provider's errors.
 */
export function useProvider<Provider extends DocumentProvider>(
  create: () => Provider | undefined,
  dependencies: readonly unknown[],
): Provider | undefined {
  if (typeof create !== "function" || !Array.isArray(dependencies)) {
    throw new TypeError(
      "useProvider takes a function and its dependencies: useProvider(() => new YjsProvider(node, id, new Y.Doc()), [node])",
    );
  }
  const { subscribe, getSnapshot } = useMemo(() => providerStore(create), dependencies);
  const outcome = useSyncExternalStore(subscribe, getSnapshot, onServer);
  if (outcome !== undefined && "error" in outcome) throw outcome.error;
  return outcome?.provider;
}

function providerStore<Provider extends DocumentProvider>(
  create: () => Provider | undefined,
): { subscribe: (onChange: () => void) => () => void; getSnapshot: () => Outcome<Provider> } {
  let outcome: Outcome<Provider>;

  function subscribe(onChange: () => void): () => void {
    let isMounted = true;
    let current: Provider | undefined;
    const publish = (next: Outcome<Provider>): void => {
      if (!isMounted) return;
      outcome = next;
      onChange();
    };
    const fail = (error: unknown): void =>
      publish(error instanceof ReplicationError && error.code === "CLOSED" ? undefined : { error });
    const start = (): void => {
      if (!isMounted) return;
      current?.destroy();
      try {
        const provider = (current = create());
        const show = (): void => publish(provider && { provider });
        for (const name of ["mode", "status", "sync"] as const) provider?.on(name, show);
        provider?.on("replaced", start);
        provider?.on("error", fail);
        show();
      } catch (error) {
        fail(error);
      }
    };
    // StrictMode cancels its first subscription synchronously, so that one creates nothing.
    queueMicrotask(start);
    return () => {
      // A hidden <Activity> keeps its state, and must not show the destroyed provider when it becomes visible.
      publish(undefined);
      isMounted = false;
      // After the cleanup functions of child components, whose editors may still write.
      queueMicrotask(() => current?.destroy());
    };
  }

  return { subscribe, getSnapshot: () => outcome };
}
