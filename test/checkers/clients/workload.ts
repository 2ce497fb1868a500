import type { MutateOptions, MutatorOf } from "coppice";
import { transact } from "coppice/collections";
import { codeOf, describeError } from "../../harness/command.ts";
import type { Random } from "../../simulation/random.ts";
import { DIGITS, counterDigit, logEntry, word } from "./cells.ts";
import type { Client } from "./client.ts";
import { BAD, BOARDS, type Domain, type TYPES, partsOf } from "./groups.ts";
import type { Handle, Undo } from "./handle.ts";
import type { Action } from "./history.ts";
import { type WriteContext, ownAmong, writeRow } from "./row-writes.ts";
import type { World } from "./world.ts";

type Mutator<Name extends Domain> = MutatorOf<(typeof TYPES)[Name]>;

/** An action, and the promise of its acknowledgement. */
type Made = readonly [Action, PromiseLike<unknown>];

const ON_A_SERVER: MutateOptions = { ack: { replicas: 1 }, timeoutMs: 600_000 };

export interface WorkloadOptions {
  /** The share of writes that a check must refuse. */
  readonly invalidShare: number;
  readonly undoShare: number;
  readonly plant: string | undefined;
}

/** Makes random writes, and records them. */
export class Workload {
  readonly #world: World;
  readonly #random: Random;
  readonly #options: WorkloadOptions;

  constructor(world: World, random: Random, options: WorkloadOptions) {
    this.#world = world;
    this.#random = random;
    this.#options = options;
  }

  /** The counter that has a free digit. */
  get counter(): string {
    return `count/${Math.floor(this.#world.history.peek("digit") / DIGITS)}`;
  }

  /** Does nothing if the client has yet to open the group. */
  write(client: Client, group: string = this.#chooseGroup()): void {
    const { report } = this.#world;
    const handle = client.handle(group);
    if (handle === undefined) return;
    const options = this.#random.chance(0.4) ? ON_A_SERVER : undefined;
    try {
      const undo = this.#random.chance(this.#options.undoShare) ? handle.undo : undefined;
      const made = undo === undefined ? this.#edit(client, handle, options) : this.#reverse(handle, undo, options);
      if (made !== undefined) this.#record(client, group, made, options !== undefined);
    } catch (error) {
      if (codeOf(error) === "FORBIDDEN") report.note(`${client.name} may not write to ${group}`);
      else report.violation("ERROR", `${client.name} cannot write to ${group}: ${describeError(error)}`);
    }
  }

  #chooseGroup(): string {
    if (this.#random.chance(0.6)) return `cards/${this.#random.pick(BOARDS)}`;
    return this.#random.pick([this.counter, "log/0", "doc/0"]);
  }

  #record(client: Client, group: string, [action, acknowledgement]: Made, isAwaited: boolean): void {
    const { history, report } = this.#world;
    const write = history.record(client, group, action);
    client.track(write);
    const changes = action.changes.map(([{ name }, value]) => `${name} = ${value}`).join(", ") || action.row;
    report.note(
      `${client.name} #${write.id} ${action.isInvalid ? "invalid " : ""}${action.kind} in ${group}: ${changes}`,
    );
    report.count("writes", action.isInvalid ? "invalid" : "valid");
    if (!isAwaited) return;
    acknowledgement.then(
      () => {
        write.acknowledgedAt = history.tick();
        report.count("writes", "acknowledged");
        report.note(`#${write.id} is acknowledged`);
      },
      (error: unknown) => {
        write.rejection = codeOf(error);
        report.note(`#${write.id} is rejected with ${write.rejection}`);
      },
    );
  }

  /** An undo or a redo is a write to the cells of its step, with the values that the client shows afterwards. */
  #reverse(handle: Handle, undo: Undo, options: MutateOptions | undefined): Made | undefined {
    const kind = undo.canRedo && this.#random.chance(0.6) ? "redo" : "undo";
    const reversal = undo[kind](options);
    const reverses = this.#world.history.writes[Number(reversal.result?.label)];
    if (reverses === undefined) return undefined;
    const value = handle.value();
    const changes = reverses.changes.map(([place]) => [place, place.read(value)] as const);
    return [{ kind, changes, reverses, row: reverses.row, isInvalid: reverses.isInvalid && kind === "redo" }, reversal];
  }

  #edit({ name: author }: Client, handle: Handle, options: MutateOptions | undefined): Made {
    const [{ history }, random, { group }] = [this.#world, this.#random, handle];
    const token = `${author}.${history.next("token")}`;
    const context = { group, author, token, isInvalid: random.chance(this.#options.invalidShare), history, random };
    // The label is the id that the write will get.
    handle.undo?.startStep(String(history.writes.length));
    const write =
      "table" in handle
        ? transact<Action>(() => writeRow(handle.table, context), options)
        : handle.replica.mutate<Action>((mutator) => this.#editReplica(mutator, context), options);
    // Undoing the creation of a row would remove the cells of other clients.
    if (write.result.createsRow) handle.undo?.clear();
    return [write.result, write];
  }

  #editReplica(mutator: unknown, context: WriteContext): Action {
    const { group, token, isInvalid, history } = context;
    const [domain] = partsOf(group);
    if (domain === "doc") return editText(mutator as Mutator<"doc">, context);
    if (domain === "log") {
      const entry = isInvalid ? BAD + token : token;
      if (this.#options.plant !== "drop") (mutator as Mutator<"log">).append(entry);
      return { kind: "append", changes: [[logEntry(group, entry), 1]], isInvalid };
    }
    const position = history.next("digit") % DIGITS;
    (mutator as Mutator<"count">).increment(4 ** position * (this.#options.plant === "double" ? 2 : 1));
    return { kind: "increment", changes: [[counterDigit(group, position), 1]] };
  }
}

/** Types a word in brackets between two others, or erases one of the author's own. */
function editText({ doc }: Mutator<"doc">, { group, author, token, random }: WriteContext): Action {
  const body = doc.getText("body");
  const text = body.toJSON();
  const erased = random.chance(0.2) ? ownAmong(text.split(/[[\]]/), author, random) : undefined;
  if (erased !== undefined) {
    body.delete(text.indexOf(`[${erased}]`), erased.length + 2);
    return { kind: "erase", changes: [[word(group, `[${erased}]`), 0]] };
  }
  body.insert(random.pick([0, ...Array.from(text.matchAll(/\]/g), ({ index }) => index + 1)]), `[${token}]`);
  return { kind: "type", changes: [[word(group, `[${token}]`), 1]] };
}
