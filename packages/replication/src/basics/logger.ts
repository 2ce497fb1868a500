import { invalid } from "./option-checks.ts";

/**
 * A logger with the interface of pino. The first argument has stable fields, such as `code`, `group` and `peer`. The
 * second is a message, which may change.
 */
export interface Logger {
  /** Logs details. */
  debug(fields: object, message: string): void;
  /** Logs normal events. */
  info(fields: object, message: string): void;
  /** Logs problems. */
  warn(fields: object, message: string): void;
  /** Logs failures. */
  error(fields: object, message: string): void;
}

/** Returns a logger that ignores what the given one throws: a full log must not stop a node. Throws `INVALID_OPTIONS`. */
export function checkLogger(logger: Logger): Logger {
  if (logger === silentLogger) return logger;
  const at = (level: keyof Logger): Logger[keyof Logger] => {
    if (typeof logger[level] !== "function")
      throw invalid(`logger has no method ${level}; pass a pino-compatible logger`);
    return (fields, message) => {
      try {
        logger[level](fields, message);
      } catch {
        // There is nowhere to tell it.
      }
    };
  };
  return { debug: at("debug"), info: at("info"), warn: at("warn"), error: at("error") };
}

/** Says nothing. */
export const silentLogger: Logger = { debug() {}, info() {}, warn() {}, error() {} };
