// The React hook for the buttons of an undo manager.
import type { UndoSubscription } from "@coppice/replication";
import { useCallback, useSyncExternalStore } from "react";

/** Which buttons of an undo manager are enabled. */
export interface UndoState {
  /** Whether there is a step to undo. */
  readonly canUndo: boolean;
  /** Whether there is a step to redo. */
  readonly canRedo: boolean;
}

/** Returns `canUndo` and `canRedo` of the undo manager of a table or a replica. Both are false without a manager. */
export function useUndo(manager: (UndoState & UndoSubscription) | undefined): UndoState {
  const subscribe = useCallback((onChange: () => void) => manager?.subscribe(onChange) ?? (() => {}), [manager]);
  const canUndo = (): boolean => manager?.canUndo === true;
  const canRedo = (): boolean => manager?.canRedo === true;
  return {
    canUndo: useSyncExternalStore(subscribe, canUndo, canUndo),
    canRedo: useSyncExternalStore(subscribe, canRedo, canRedo),
  };
}
