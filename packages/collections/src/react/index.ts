/** React hooks over `useSyncExternalStore`. `react` is an optional peer dependency. */
import type { Value } from "@coppice/crdt";
import {
  type BaseNode,
  type Level,
  type LoginStatus,
  type Layered,
  type PeerId,
  type Presence,
  type Replica,
  ReplicationError,
  type SaveState,
  saveState,
} from "@coppice/replication";
import { useCallback, useEffect, useMemo, useRef, useSyncExternalStore } from "react";
import type { OpenTable } from "../table/open-table.ts";
import type { Query } from "../table/query.ts";

export { type ForbiddenOptions, type UseClientOptions, useClient, useGroup, useTable } from "./open.ts";
export { type DocumentProvider, useProvider } from "./provider.ts";
export { type UndoState, useUndo } from "./undo.ts";

/** The part of a table that `useRow` needs. */
export interface RowsByKey<Row, Key> {
  /** Returns the row with a key. */
  get(key: Key): Row | undefined;
  /** Calls a function after each change. */
  subscribe(fn: () => void): () => void;
}

/**
 * Returns the result of a query, and re-renders the component when it changes. To create a query during rendering, pass
 * a function and its dependencies: `useQuery(() => table.query({ eq: name }), [name])`.
 */
export function useQuery<Result>(query: Query<Result>): Result;
export function useQuery<Result>(make: () => Query<Result>, dependencies: readonly unknown[]): Result;
export function useQuery<Result>(
  source: Query<Result> | (() => Query<Result>),
  dependencies?: readonly unknown[],
): Result {
  const query = useMemo(() => (typeof source === "function" ? source() : source), dependencies ?? [source]);
  return useSyncExternalStore(query.subscribe, query.getSnapshot, query.getSnapshot);
}

/** Returns whether peers may have rows of a query that have not arrived yet. */
export function useIsLoading(query: Query<unknown>): boolean {
  const isLoading = (): boolean => query.isLoading;
  return useSyncExternalStore(query.subscribe, isLoading, isLoading);
}

/** Returns the row with a key, or undefined. */
export function useRow<Row, Key>(table: RowsByKey<Row, Key>, key: Key): Row | undefined {
  // Every open table has this member. Test doubles need not have it.
  const open = table as Partial<Pick<OpenTable, "~subscribeRow">>;
  const subscribe = useCallback(
    // Without the changes themselves, which React does not ask for.
    (onChange: () => void) => open["~subscribeRow"]?.(key, onChange) ?? table.subscribe(() => onChange()),
    // A key of several fields is a new array in each render.
    [table, Array.isArray(key) ? JSON.stringify(key) : key],
  );
  const read = (): Row | undefined => table.get(key);
  return useSyncExternalStore(subscribe, read, read);
}

type Followed = Pick<Replica<unknown, never>, "subscribe" | "onDelete" | "onAccess">;

/** What `read` gives of a replica, read again whenever it may differ, or may throw. */
function useReading<Result>(replica: Followed, read: () => Result): Result {
  const subscribe = useCallback(
    (onChange: () => void) => {
      const stops = [
        replica.subscribe(() => onChange(), { atOnce: true }),
        replica.onDelete(onChange),
        replica.onAccess(onChange),
      ];
      return () => {
        for (const stop of stops) stop();
      };
    },
    [replica],
  );
  return useSyncExternalStore(subscribe, read, read);
}

/**
 * Returns the value of a group. Local writes are rendered before their event ends, so an input keeps its caret.
 * Rendering throws `GROUP_DELETED`, `FORBIDDEN` or `CLOSED` to an error boundary once the group cannot be read.
 */
export function useReplica<Result>(replica: Followed & { value(): Result }): Result {
  return useReading(replica, () => replica.value());
}

/**
 * Returns the Yjs document of a group, for an editor binding. The component re-renders only when the document is
 * replaced, after a refused write or a recreation of the group. Throws as {@link useReplica} does.
 */
export function useDoc<Doc>(replica: Followed & Pick<Replica<unknown, { readonly doc: Doc }>, "read">): Doc {
  return useReading(replica, () => replica.read(({ doc }) => doc));
}

/** Returns the user's access level for a group or a table, or undefined until the server has sent one. */
export function useAccess(of: Pick<Replica<unknown, never>, "access" | "onAccess"> | Layered): Level | undefined {
  // Every open table has these members. The type `Table` lacks them, so that test doubles need not have them.
  const replica = of as Pick<Replica<unknown, never>, "access" | "onAccess">;
  const subscribe = useCallback((onChange: () => void) => replica.onAccess(onChange), [replica]);
  const read = (): Level | undefined => replica.access;
  return useSyncExternalStore(subscribe, read, read);
}

/** Returns a client's login status, or undefined for a member. */
export function useLogin(node: BaseNode): LoginStatus | undefined {
  const subscribe = useCallback((onChange: () => void) => node.onLogin(onChange), [node]);
  const read = (): LoginStatus | undefined => node.login;
  return useSyncExternalStore(subscribe, read, read);
}

/** Returns the save state of a replica, a table or a node. */
export function useSaveState(of: BaseNode | Replica<unknown, unknown> | Layered): SaveState {
  const { subscribe, getSnapshot } = useMemo(() => saveState(of), [of]);
  return useSyncExternalStore(subscribe, getSnapshot, getSnapshot);
}

/**
 * Returns the presence states of a group or a table by node. `own` is published as this node's state while the component is
 * mounted.
 */
export function usePresence(of: { readonly presence: Presence } | Layered, own?: Value): ReadonlyMap<PeerId, Value> {
  const { presence } = of as { readonly presence: Presence };
  const latest = useRef<{ readonly presence: Presence; readonly states: ReadonlyMap<PeerId, Value> }>(undefined);
  const read = (): ReadonlyMap<PeerId, Value> => {
    if (latest.current?.presence !== presence) latest.current = { presence, states: presence.states() };
    return latest.current.states;
  };
  const subscribe = useCallback(
    (onChange: () => void) => {
      // What came between rendering and this call.
      latest.current = undefined;
      return presence.subscribe((states) => {
        latest.current = { presence, states };
        onChange();
      });
    },
    [presence],
  );
  const text = own === undefined ? undefined : JSON.stringify(own);
  useEffect(() => {
    if (own !== undefined) presence.set(own);
  }, [presence, text]);
  const isHere = own !== undefined;
  useEffect(() => (isHere ? () => leave(presence) : undefined), [presence, isHere]);
  return useSyncExternalStore(subscribe, read, read);
}

/** A component may unmount because its replica was closed or its group deleted, which has ended its presence already. */
function leave(presence: Presence): void {
  try {
    presence.clear();
  } catch (error) {
    if (!(error instanceof ReplicationError)) throw error;
  }
}
