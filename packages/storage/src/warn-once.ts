const warned = new Set<string>();
/** Bounds the memory and the output, since a message may contain a caller's data. */
const WARNINGS_MAX = 100;

/** Prints a warning on the console, unless this process has printed it before. */
export function warnOnce(message: string): void {
  if (warned.has(message) || warned.size >= WARNINGS_MAX) return;
  warned.add(message);
  // oxlint-disable-next-line no-console -- the callers have no logger, and browsers have no process.emitWarning
  console.warn(`coppice: ${message}`);
}
