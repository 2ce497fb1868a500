// Compares what a run has shown with the outcomes that the model permits.
import type { Case } from "./cases.ts";
import { type State, formatState } from "./model.ts";
import { type Circumstances, type Outcome, permittedOutcomes } from "./outcomes.ts";

export interface Observation extends Circumstances {
  readonly server: State;
  /** What each open tab shows. */
  readonly clients: readonly State[];
  /** For each write: `resolved`, `pending`, the code of its rejection, or `gone` if its page ended first. */
  readonly promises: readonly string[];
  /** The writes that `listSetAside()` lists; undefined if its entries name none. */
  readonly listed: ReadonlySet<number> | undefined;
  /** Whether the list is that of a copy of the device from before the promises were settled. */
  readonly isDeviceRestored?: boolean;
  /** Why the client has not come to rest, if so. */
  readonly unrest: string | undefined;
  /** The most downloads and stored states of one group; undefined after a fault, which may add some. */
  readonly cost: { readonly downloads: number; readonly storedStates: number } | undefined;
}

export interface Failure {
  /** `harness`: the run has not tested what it should. `error`: a call has thrown. */
  readonly kind: "diverged" | "unsettled" | "value" | "promise" | "listed" | "cost" | "harness" | "error";
  readonly detail: string;
}

const REFUSAL_CODES = ["WRITE_REFUSED", "FORBIDDEN"];

/** Returns the most serious failure. */
export function judge(testCase: Case, observation: Observation): Failure | undefined {
  const { promises, listed, unrest, cost } = observation;
  const server = formatState(observation.server);
  const fail = (kind: Failure["kind"], detail: string): Failure => ({
    kind,
    detail: `${detail}; promises ${promises.join()}`,
  });
  const other = observation.clients.map(formatState).find((client) => client !== server);
  if (other !== undefined) return fail("diverged", `the server has ${server}, the client ${other}`);
  if (unrest !== undefined) return fail("unsettled", unrest);

  const permitted = permittedOutcomes(testCase, observation);
  const ofValue = permitted.filter((outcome) => resultOf(outcome) === server);
  if (ofValue.length === 0)
    return fail("value", `got ${server}, expected ${[...new Set(permitted.map(resultOf))].join(" or ")}`);
  const ofPromises = ofValue.filter(({ counts }) => counts.every((count, index) => agrees(promises[index], count)));
  if (ofPromises.length === 0) return fail("promise", `the value means ${formatFates(ofValue)}`);
  // A restored device rebases by itself. It cannot know that the server had refused a step which it omits with its undo.
  const again = permittedOutcomes(testCase, { ...observation, rebasesFirst: true });
  const ofDevice = observation.isDeviceRestored ? again.filter((outcome) => resultOf(outcome) === server) : ofPromises;
  if (listed && !ofDevice.some(({ counts }) => counts.every((count, index) => listed.has(index) !== count)))
    return fail("listed", `superseded() lists the writes [${[...listed].join()}], expected ${formatFates(ofPromises)}`);
  if (cost !== undefined && (cost.downloads > 1 || cost.storedStates > 1))
    return fail("cost", `one group took ${cost.downloads} downloads and ${cost.storedStates} stored states`);
  return undefined;
}

function agrees(promise: string | undefined, counts: boolean): boolean {
  return promise === "gone" || (counts ? promise === "resolved" : REFUSAL_CODES.includes(promise ?? ""));
}

function resultOf({ states }: Outcome): string {
  return formatState(states.at(-1) as State);
}

function formatFates(outcomes: readonly Outcome[]): string {
  const fates = outcomes.map(({ counts }) => counts.map((count) => (count ? "counts" : "aside")).join());
  return [...new Set(fates)].join(" or ");
}
