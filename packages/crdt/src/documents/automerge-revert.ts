/**
 * Plans the revert of an Automerge document, as operations of one change.
 *
 * `changeAt` with the patches of `diff` does not fit. It needs the three states to share their history, its values win over later
 * ones, and the patches do not give restored text its marks.
 */
import * as A from "@automerge/automerge";
import { type Findings, type Planner, type Three, documentPlanners, inexact, mapThree } from "../revert/plan.ts";
import { isEqualValue } from "../value-equality.ts";
import {
  type Backend,
  type Element,
  ElementIds,
  type Marks,
  type Part,
  elementsOf,
  isObject,
  isSame,
  marksByIndex,
  readDocument,
  withMark,
} from "./automerge-visible.ts";
import { requiredVersion } from "./versions.ts";

export function addRevert(apply: object): void {
  documentPlanners.set(apply, planAutomerge);
}

interface Document {
  readonly doc: A.Doc<unknown>;
}

type Objects = readonly [before: Part, after: Part | undefined, now: Part];
type Step = (backend: Backend) => void;
type Place = string | number;
type Datatype = Parameters<Backend["put"]>[3];

const planAutomerge: Planner<Document> = (type, { before, after, now }, findings) => {
  const roots = mapThree([before, after ?? now, now], ({ doc }) => readDocument(doc));
  const reverting = new Reverting(findings, new ElementIds(roots[2].backend));
  if (!isSame(roots[0], roots[1])) reverting.object([], roots);
  const { steps } = reverting;
  if (steps.length === 0) return undefined;
  // The open change of a document collects the operations of its backend.
  const run = (doc: A.Doc<unknown>): void => steps.forEach((step) => step(A.getBackend(doc)));
  if (after === undefined) {
    const copy = A.clone(now.doc);
    try {
      if (!isSame(roots[0], readDocument(A.change(copy, { time: 0 }, () => run(copy))))) throw inexact();
    } finally {
      A.free(copy);
    }
  }
  return (state, transaction) => {
    (type.mutator(state, transaction) as { change(change: () => void): unknown }).change(() => run(state.doc));
  };
};

class Reverting {
  readonly steps: Step[] = [];
  readonly #findings: Findings;
  readonly #ids: ElementIds;

  constructor(findings: Findings, ids: ElementIds) {
    this.#ids = ids;
    this.#findings = findings;
  }

  object(path: readonly Place[], [before, after, now]: Objects): void {
    const isUntouched = isSame(after, now);
    const parts: Objects = [before, isUntouched ? now : after, now];
    if (now.type === "text" || now.type === "list") return this.#sequence(path, parts);
    for (const key of new Set([...before.children.keys(), ...(after?.children.keys() ?? [])])) {
      const values = mapThree(parts, (part) => part?.children.get(key));
      // Later edits rely on the stamp of an editor's version.
      if (path.length === 0 && !isUntouched && !values[0] && requiredVersion([String(key)]) > 1) continue;
      this.#value([...path, key], now.id, key, values);
    }
  }

  #note(as: keyof Findings, path: readonly Place[]): void {
    this.#findings[as].add(path.join("/"));
  }

  #value(path: readonly Place[], parent: string, place: Place, values: Three<Part | undefined>): void {
    const [before, after, now] = values;
    if (isSame(before, after)) return;
    const isUntouched = isSame(after, now);
    if (before && after && now && values.every((each) => each?.type === now.type)) {
      const isOne = before.id === after.id && (isUntouched || after.id === now.id);
      // A map stays the same object where it can, so that concurrent writes to it survive.
      if (isObject(now.type) && (isOne || (isUntouched && now.type === "map")))
        return this.object(path, [before, after, now]);
      // An increment would also reach the counters that this one hides.
      if (now.type === "counter" && isOne && !(now.hasConflicts && isUntouched)) {
        const amount = (before.content[1] as number) - (after.content[1] as number);
        this.steps.push((backend) => backend.increment(parent, place, amount));
        return this.#note("changed", path);
      }
    }
    if (isSame(before, now)) return;
    // A program often creates a deleted collection again, empty. Two strings are not joined, because each may be a plain value.
    if (before && !after && before.type === now?.type && isObject(now.type) && !now.content[1])
      return this.object(path, [before, undefined, now]);
    this.#note(isUntouched ? "changed" : "kept", path);
    if (isUntouched)
      this.steps.push((backend) =>
        before ? copy(backend, parent, place, before, "put") : backend.delete(parent, place),
      );
  }

  #sequence(path: readonly Place[], parts: Objects): void {
    const now = parts[2];
    const [was, became, is] = mapThree(parts, (part) => this.#ids.elementsOf(part));
    const restored = restoredElements(now, was, became, is);
    const edits: Edit[] = [];
    for (const [id, element] of [...is, ["", undefined] as const]) {
      for (const old of restored.get(element?.index ?? now.backend.length(now.id)) ?? [])
        edits.push({ ...old, action: "insert" });
      if (element === undefined) break;
      const [old, twin] = [was.get(id), became.get(id)];
      if (old && twin)
        edits.push({ ...element, action: "stay", marks: this.#survivor(path, now, [old, twin, element]) });
      else if (twin === undefined) edits.push({ ...element, action: "stay" });
      else if (isSame(partIn(twin), partIn(element))) edits.push({ ...element, action: "delete" });
      else {
        edits.push({ ...element, action: "stay" });
        this.#note("kept", [...path, element.index]);
      }
    }
    for (const [id, old] of was)
      if (became.has(id) && !is.has(id) && !isSame(partIn(old), partIn(became.get(id)))) this.#note("kept", path);
    const present = [...is.values()];
    if (edits.every(({ action, marks }, index) => action === "stay" && marks === present[index]?.marks)) return;
    this.#note("changed", path);
    this.steps.push((backend) => edit(backend, now.id, edits));
  }

  /** Reverts what has changed in an element that the span has neither inserted nor deleted, and returns its marks. */
  #survivor(path: readonly Place[], parent: Part, elements: Three<Element>): Marks {
    const { index } = elements[2];
    if (partIn(elements[2])) this.#value([...path, index], parent.id, index, mapThree(elements, partIn));
    const [was, became, is] = mapThree(elements, ({ marks }) => marks);
    let marks = is;
    for (const name of was === became ? [] : Object.keys({ ...was, ...became })) {
      if (isEqualValue(was[name], became[name]) || isEqualValue(was[name], is[name])) continue;
      if (isEqualValue(became[name], is[name])) marks = withMark(marks, name, was[name] ?? null);
      else this.#note("kept", path);
    }
    return marks;
  }
}

/** An element, and the marks that it is to have. */
interface Edit extends Element {
  readonly action: "stay" | "insert" | "delete";
}

function partIn(element: Element | undefined): Part | undefined {
  return typeof element?.content === "object" ? element.content : undefined;
}

type Elements = ReadonlyMap<string, Element>;

/** The elements that the span has deleted, by the index in `now` before which they go. */
function restoredElements(now: Part, was: Elements, became: Elements, is: Elements): Map<number, Element[]> {
  const restored = new Map<number, Element[]>();
  let index = 0;
  for (const [id, element] of was) {
    const present = is.get(id);
    if (present !== undefined) index = present.index + present.width;
    if (present !== undefined || became.has(id)) continue;
    // Only later insertions can stand between an element and its predecessor.
    if (became !== is && now.type === "text") index = Math.max(index, positionOf(now, id));
    if (restored.get(index)?.push(element) === undefined) restored.set(index, [element]);
  }
  return restored;
}

/** Where a deleted element has been; 0 if the document has never had it. */
function positionOf({ backend, id }: Part, element: string): number {
  try {
    return backend.getCursorPosition(id, element);
  } catch {
    return 0;
  }
}

/** Writes a copy of a part of another document. */
function copy(backend: Backend, parent: string, place: Place, part: Part, how: "put" | "insert"): void {
  const { type, content, children } = part;
  if (!isObject(type)) return backend[how](parent, place as number, content[1] as A.MarkValue, type as Datatype);
  const isSequence = type === "text" || type === "list";
  const id = backend[`${how}Object`](parent, place as number, type === "text" ? "" : isSequence ? [] : {});
  if (isSequence)
    edit(
      backend,
      id,
      elementsOf(part).map((element) => ({ ...element, action: "insert" })),
    );
  else for (const [key, child] of children) copy(backend, id, key, child, "put");
}

/** Applies one edit for each element of a text or list. Neighbouring characters and deletions take one call. */
function edit(backend: Backend, id: string, edits: readonly Edit[]): void {
  const wanted: Marks[] = [];
  let [start, deleted, text] = [0, 0, ""];
  const flush = (): void => {
    if (deleted > 0) backend.splice(id, start, deleted);
    if (text !== "") backend.splice(id, start, 0, text);
    [deleted, text] = [0, ""];
  };
  for (const { action, content, width, marks } of edits) {
    const index = wanted.length;
    if (action !== "delete") for (let unit = 0; unit < width; unit++) wanted.push(marks);
    if (action === "delete") deleted += width;
    else if (action === "insert" && typeof content === "string") text += content;
    else {
      flush();
      if (action === "insert") copy(backend, id, index, content as Part, "insert");
      start = wanted.length;
    }
  }
  flush();
  setMarks(backend, id, wanted);
}

/** Automerge does not report how a mark expands, so a restored one does not expand. */
function setMarks(backend: Backend, id: string, wanted: readonly Marks[]): void {
  const present = marksByIndex(backend, id);
  for (const name of new Set([...new Set([...wanted, ...present])].flatMap((marks) => Object.keys(marks)))) {
    const valueAt = (marks: readonly Marks[], index: number): A.MarkValue => marks[index]?.[name] ?? null;
    const differs = (index: number): boolean => !isEqualValue(valueAt(wanted, index), valueAt(present, index));
    for (let start = 0, end = 1; start < wanted.length; start = end++) {
      if (!differs(start)) continue;
      const value = valueAt(wanted, start);
      while (end < wanted.length && differs(end) && isEqualValue(valueAt(wanted, end), value)) end++;
      backend.mark(id, { start, end, expand: "none" }, name, value);
    }
  }
}
