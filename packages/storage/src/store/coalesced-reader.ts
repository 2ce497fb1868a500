interface Request<Key, Value> {
  readonly keys: readonly Key[];
  readonly resolve: (values: Value[]) => void;
  readonly reject: (error: unknown) => void;
}

/** Reads what is asked for in one turn of the event loop with one call: an engine call costs more than a read. */
export class CoalescedReader<Key, Value> {
  readonly #readMany: (keys: readonly Key[]) => Promise<Value[]>;
  readonly #gather: () => Promise<unknown>;
  #requests: Request<Key, Value>[] = [];

  /**
   * @param readMany gives the values in the order of their keys
   * @param gather waits for further requests
   */
  constructor(
    readMany: (keys: readonly Key[]) => Promise<Value[]>,
    gather: () => Promise<unknown> = () => Promise.resolve(),
  ) {
    this.#gather = gather;
    this.#readMany = readMany;
  }

  getMany(keys: readonly Key[]): Promise<Value[]> {
    return new Promise((resolve, reject) => {
      this.#requests.push({ keys, resolve, reject });
      if (this.#requests.length === 1) void this.#gather().then(() => this.#read());
    });
  }

  async #read(): Promise<void> {
    const requests = this.#requests;
    this.#requests = [];
    try {
      const values = await this.#readMany(requests.flatMap(({ keys }) => keys));
      let at = 0;
      for (const { keys, resolve } of requests) resolve(values.slice(at, (at += keys.length)));
    } catch (error) {
      for (const { reject } of requests) reject(error);
    }
  }
}
