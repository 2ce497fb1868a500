/**
 * Refuses deep nesting before Automerge descends into it. A check afterwards would be too late: the time grows with the square of
 * the depth, and a stack overflow ends the WebAssembly module for all documents. Automerge has no hook for this, so methods of one
 * document's backend are intercepted for the time of a call.
 */
import { createdObjects } from "./automerge-objects.ts";
import { DOCUMENT_DEPTH_MAX, isDeeperThan, tooDeep } from "./nesting.ts";

/** The result of `Automerge.getBackend`. */
interface Backend {
  getHeads(): string[];
  getChanges(heads: string[]): Uint8Array[];
  objInfo(id: string): { readonly path?: readonly unknown[] };
}

type Check = (...args: never[]) => void;

/** Runs `Automerge.change`. An assignment that nests too deeply throws `LIMIT_EXCEEDED`. */
export function limitAutomergeDraft<Result>(backend: Backend, change: () => Result): Result {
  const put = (parent: string, _at: unknown, value: unknown): void => {
    if (typeof value === "object" && isDeeperThan(value, DOCUMENT_DEPTH_MAX - depthOf(backend, parent)))
      throw tooDeep();
  };
  const putAll = (parent: string, values: readonly unknown[]): void => values.forEach((value) => put(parent, 0, value));
  const checks = {
    putObject: put,
    insertObject: put,
    putObjectFromHydrate: put,
    insertObjectFromHydrate: put,
    splitBlock: put,
    updateBlock: put,
    updateSpans: putAll,
    spliceFromHydrate: (parent: string, _at: number, _deleted: number, values: unknown[]) => putAll(parent, values),
  };
  return intercept(backend, checks, change);
}

/**
 * Runs a function of Automerge that takes external changes. After `LIMIT_EXCEEDED` the backend has them, and must be discarded.
 *
 * @internal For the other packages of this project.
 */
export function limitAutomergeChanges<Result>(backend: Backend, take: () => Result): Result {
  const heads = backend.getHeads();
  const applyAndReturnPatches = (): void => {
    const depths = new Map<string, number>();
    for (const change of backend.getChanges(heads)) {
      for (const { id, parent, isText } of createdObjects(change)) {
        const outer = depths.get(parent) ?? depthOf(backend, parent);
        // To a program, a text is a string and no level. The blocks in it count.
        if (outer >= DOCUMENT_DEPTH_MAX && !isText) throw tooDeep();
        depths.set(parent, outer).set(id, outer + 1);
      }
    }
  };
  return intercept(backend, { applyAndReturnPatches }, take);
}

/** A deleted object has no path, and Automerge does not descend into it. */
function depthOf(backend: Backend, id: string): number {
  return backend.objInfo(id).path?.length ?? 0;
}

function intercept<Result>(backend: Backend, checks: Readonly<Record<string, Check>>, run: () => Result): Result {
  for (const [name, check] of Object.entries(checks)) {
    const method = Reflect.get(backend, name) as (...args: never[]) => unknown;
    Reflect.set(backend, name, (...args: never[]) => {
      check(...args);
      return method.apply(backend, args);
    });
  }
  try {
    return run();
  } finally {
    for (const name of Object.keys(checks)) Reflect.deleteProperty(backend, name);
  }
}
