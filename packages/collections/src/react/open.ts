// Hooks that keep a client, a table or a group open for as long as a component is mounted.
import type { CrdtType, StructFields } from "@coppice/crdt";
import type { BaseNode, OpenOptions, Replica } from "@coppice/replication";
import { internalsOf } from "@coppice/replication/internal";
import { type GroupId, encodeGroupId } from "@coppice/storage";
import { checkNames } from "@coppice/storage/basics";
import { useEffect, useMemo, useRef, useSyncExternalStore } from "react";
import type { CompleteRow, TableDefinition } from "../table/definition.ts";
import type { OpenTableOptions } from "../table/store.ts";
import { type TableHandle, openTable } from "../table/table.ts";
import { type Closable, type Opener, openingStore } from "./opening-store.ts";
import { whenPermitted } from "./when-permitted.ts";

/** Options of {@link useClient}. */
export interface UseClientOptions {
  /** Called when something other than the hook has closed the client, such as a sign-out with `eraseClient` in any tab. */
  readonly onClose?: () => void;
}

/** An option of {@link useTable} and {@link useGroup}. */
export interface ForbiddenOptions {
  /** Called instead of throwing `FORBIDDEN`. The hook then returns undefined until the user is granted access. */
  readonly onForbidden?: () => void;
}

/** Clients that are closing, or were abandoned while they started. Each may still hold the lock of its storage. */
const closingClients = new Set<Promise<void>>();

const watchClose = (node: BaseNode, fn: () => void): unknown => internalsOf(node).onClose(fn);

const onServer = (): undefined => undefined;

/** Returns a function that calls the callback of the latest render. */
function useLatest(callback: (() => void) | undefined): (() => void) | undefined {
  const latest = useRef(callback);
  useEffect(() => void (latest.current = callback));
  return callback && (() => latest.current?.());
}

function useOpened<Handle extends Closable>(
  opener: Opener<Handle>,
  dependencies: readonly unknown[],
): Handle | undefined {
  const { subscribe, getSnapshot } = useMemo(() => openingStore(opener), dependencies);
  const outcome = useSyncExternalStore(subscribe, getSnapshot, onServer);
  if (outcome !== undefined && "error" in outcome) throw outcome.error;
  return outcome?.handle;
}

/**
 * Starts a client after the component has mounted, and closes it on unmount or when a dependency changes:
 * `useClient((starting) => createClient(options, starting), [user])`. `start` may return undefined, for no client.
 *
 * Returns undefined on the server, until the client has started, and after it was closed, as by `eraseClient`. Rendering throws
 * the error of a failed start, for an error boundary.
 */
export function useClient<Client extends BaseNode>(
  start: (starting: { readonly signal: AbortSignal }) => Promise<Client | undefined> | undefined,
  dependencies: readonly unknown[],
  options: UseClientOptions = {},
): Client | undefined {
  if (typeof start !== "function" || !Array.isArray(dependencies)) {
    throw new TypeError(
      "useClient takes a function and its dependencies: useClient(() => createClient(options), [user])",
    );
  }
  checkNames("useClient", options, { onClose: true });
  const onClose = useLatest(options.onClose);
  return useOpened<Client>(
    { open: (signal) => start({ signal }), closing: closingClients, watchClose, onClose },
    dependencies,
  );
}

/**
 * Opens a table as `openTable` does, and closes it on unmount or when the node, the table's name or the partition changes.
 * Returns undefined without a node and until the table is loaded. Rendering throws the error of `openTable`.
 */
export function useTable<Input, Row, Key, Fields extends StructFields, IndexName extends string, Last>(
  node: BaseNode | undefined,
  definition: TableDefinition<Input, Row, Key, Fields, IndexName, Last>,
  options: Omit<OpenTableOptions, "signal"> & ForbiddenOptions = {},
): TableHandle<CompleteRow<Row, Fields>, Input, Key, Fields, IndexName, Last> | undefined {
  const { onForbidden, ...rest } = options;
  const report = useLatest(onForbidden);
  // By name, because a definition that is created while rendering would reopen the table on every render.
  return useOpened(
    { open: (signal) => node && whenPermitted(() => openTable(node, definition, { ...rest, signal }), report, signal) },
    [node, definition.name, options.partition],
  );
}

/**
 * Opens a group as `node.open` does, and closes it on unmount or when the node, the id or the type's name changes. Returns
 * undefined without a node or an id, and until the group is loaded. Rendering throws the error of `node.open`.
 */
export function useGroup<Value, Mutator extends View, View>(
  node: BaseNode | undefined,
  id: GroupId | undefined,
  // oxlint-disable-next-line typescript/no-explicit-any -- as in `node.open`, callers never see the state
  type: CrdtType<any, Value, Mutator, View>,
  options: Omit<OpenOptions, "signal"> & ForbiddenOptions = {},
): Replica<Value, Mutator, View> | undefined {
  const { onForbidden, ...rest } = options;
  const report = useLatest(onForbidden);
  return useOpened(
    {
      open: (signal) =>
        id === undefined ? id : node && whenPermitted(() => node.open(id, type, { ...rest, signal }), report, signal),
    },
    [node, id === undefined ? id : encodeGroupId(id), type.name],
  );
}
