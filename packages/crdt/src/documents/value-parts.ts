// Reads a part of a document's value, at a cost that does not depend on the rest of the document.
import type { AnyCrdtType } from "../type.ts";

/** The end of a path through the containers of a document. */
export interface ValuePart {
  /** The keys that lead further into the result of `read`. */
  readonly rest: readonly string[];
  /** Whether the part may be a large collection. */
  readonly isLarge: boolean;
  read(): unknown;
}

/** By the function `value`, since a program may have copied a type and given it another one. */
const finders = new WeakMap<object, (state: never, path: readonly string[]) => ValuePart>();

/** Returns `value`, and records how to find a part of its result. */
export function withParts<State, Value>(
  value: (state: State) => Value,
  find: (state: State, path: readonly string[]) => ValuePart,
): (state: State) => Value {
  finders.set(value, find);
  return value;
}

/**
 * The part at a path that is not empty. Undefined unless the type is a document.
 *
 * @internal For the other packages of this project.
 */
export function documentPart(type: AnyCrdtType, state: unknown, path: readonly string[]): ValuePart | undefined {
  return finders.get(Reflect.get(type, "value"))?.(state as never, path);
}
