import { type BaseNode, type SaveStateStore, createClient, saveState } from "coppice";
import { levelStorage } from "coppice/level";
import { sharedTabs } from "coppice/tabs";
import { codeOf, describeError } from "../../harness/command.ts";
import { within } from "../../harness/waiting.ts";
import type { Device } from "./device.ts";
import { CLOSE_MS_MAX, type NodeEnvironment, dial } from "./environment.ts";
import { TYPES } from "./groups.ts";
import { type Handle, openHandle } from "./handle.ts";
import type { Author, Write } from "./history.ts";

export interface ClientEnvironment extends NodeEnvironment {
  readonly hasTabs: boolean;
  /** Called in the very turn in which the client calls these writes saved on the server. */
  onConfirmed(writes: readonly Write[]): void;
}

/** What lasts from a start of a client to its end. */
interface Session {
  readonly node: BaseNode;
  readonly saveState: SaveStateStore;
  readonly handles: Map<string, Handle>;
  readonly opening: Set<string>;
}

/** An application that works offline, and believes what its save state says. */
export class Client implements Author {
  readonly name: string;
  readonly device: Device;
  readonly notices: Author["notices"][number][] = [];
  session: Session | undefined;
  readonly #environment: ClientEnvironment;
  #saving: Write[] = [];
  #unconfirmed: Write[] = [];

  constructor(name: string, device: Device, environment: ClientEnvironment) {
    this.name = name;
    this.device = device;
    this.#environment = environment;
  }

  async start(): Promise<void> {
    if (this.session !== undefined) return;
    const { network, timers, servers, hasTabs, history, report } = this.#environment;
    const { device } = this;
    const transport = () => network.transport(device.name);
    const node = await createClient({
      types: Object.values(TYPES),
      storage: levelStorage(device.directory),
      ...(hasTabs ? { tabs: sharedTabs({ transport }) } : { transport: transport() }),
      user: device.name,
      credential: device.credentialMs === undefined ? device.credential() : () => device.credential(),
      now: () => Date.now() + device.clockOffsetMs,
      ...timers,
      onNotice: ({ code, message, group }) => {
        this.notices.push({ tick: history.tick(), group: group && [group].flat().join("/"), message });
        report.count("notices", code);
        report.note(`${this.name} reports ${code}: ${message}`);
      },
    });
    const session: Session = { node, saveState: saveState(node), handles: new Map(), opening: new Set() };
    const isCurrent = (): boolean => this.session === session;
    this.session = session;
    session.saveState.subscribe(() => isCurrent() && this.isSaved());
    // Each start prefers another server.
    const first = history.next("dial") % servers.length;
    for (const server of [...servers.slice(first), ...servers.slice(0, first)])
      void dial(node, server, isCurrent, hasTabs);
  }

  /** Returns the handle of a group, or begins to open it, as a page does without blocking its user. */
  handle(group: string): Handle | undefined {
    const { session } = this;
    if (session === undefined || session.handles.has(group) || session.opening.has(group)) {
      return session?.handles.get(group);
    }
    session.opening.add(group);
    openHandle(session.node, group)
      .then((handle) => session.handles.set(group, handle))
      .finally(() => session.opening.delete(group))
      .catch((error: unknown) => {
        if (this.session !== session || codeOf(error) === "FORBIDDEN" || codeOf(error) === "CLOSED") return;
        this.#environment.report.violation("ERROR", `${this.name} cannot open ${group}: ${describeError(error)}`);
      });
    return undefined;
  }

  track(write: Write): void {
    this.#saving.push(write);
    this.#unconfirmed.push(write);
  }

  /** Whether the status is "saved on the server" or "set aside". It also records what the status promises for the writes so far. */
  isSaved(): boolean {
    if (this.session === undefined) return false;
    const { status, setAside } = this.session.saveState.getSnapshot();
    if (status === "not saved") this.#environment.report.violation("ERROR", `${this.name} says "not saved"`);
    if (status !== "saving") this.#settle("stored");
    if (status !== "saved on the server" && status !== "set aside") return false;
    if ((status === "set aside") !== setAside > 0)
      this.#environment.report.violation("ERROR", `${this.name} says "${status}" with ${setAside} states set aside`);
    const writes = this.#unconfirmed.splice(0);
    for (const write of writes) write.confirmedAt = this.#environment.history.tick();
    this.#environment.onConfirmed(writes);
    return true;
  }

  #settle(storage: Write["storage"]): void {
    for (const write of this.#saving.splice(0)) write.storage = storage;
  }

  async readSetAside(): Promise<void> {
    if (this.session === undefined) return;
    const { node } = this.session;
    for (const { id, epoch, serial, keptAt } of await node.listSetAside()) {
      const group = [id].flat().join("/");
      const key = `${group} ${epoch} ${serial} ${keptAt}`;
      if (this.device.setAside.has(key)) continue;
      const state = await node.readSetAside(id, epoch, serial);
      if (state !== undefined) this.device.setAside.set(key, { group, value: state.value });
    }
  }

  /** Closing in good order stores every write. */
  async close(): Promise<void> {
    const { session } = this;
    this.session = undefined;
    this.#settle("stored");
    if (session !== undefined) await within(session.node.close(), CLOSE_MS_MAX, `closing ${this.name}`);
  }

  /** Its device is about to crash, so what it has not called stored may be lost. */
  abandonWrites(): void {
    this.isSaved();
    this.#settle("unstored");
  }
}
