import { type Entry, type LogEntry, type LogRange, type ScanRange, StorageBackend } from "../backend.ts";
import { inTurns } from "../in-turns.ts";
import { MemoryContents } from "./memory-contents.ts";

/** A backend that answers every read from memory. */
export abstract class MemoryReads extends StorageBackend {
  protected contents: MemoryContents = new MemoryContents();

  protected override async doGetMany(keys: readonly string[]): Promise<(Uint8Array | undefined)[]> {
    return keys.map((key) => this.contents.get(key));
  }

  protected override doScan(range: ScanRange): AsyncGenerator<readonly Entry[]> {
    return inTurns(this.contents.scan(range));
  }

  protected override doReadLog(log: string, from: number): AsyncGenerator<readonly LogEntry[]> {
    return inTurns(this.contents.readLog(log, from));
  }

  protected override async doReadLogs(ranges: readonly LogRange[]): Promise<LogEntry[][]> {
    return ranges.map(({ log, first, last }) =>
      [...this.contents.readLog(log, first)].flat().filter(({ seq }) => seq <= last),
    );
  }

  protected override doListLogs(prefix: string): AsyncGenerator<readonly LogRange[]> {
    return inTurns(this.contents.listLogs(prefix));
  }
}
