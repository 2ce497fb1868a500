// The sizing table of `docs/operations/fleet.md`, from the CPU times of the comparison.

/** In microseconds. */
export interface CpuTimes {
  readonly servers: number;
  readonly PostgreSQL: number;
}

const USERS = [10_000, 40_000, 100_000];
/** One user in a hundred types five keys a second. */
const KEYSTROKES_PER_USER = 0.05;
const SERVER_LOAD = 0.6;
/** Assumed: what PostgreSQL needs to filter one keystroke for one server. */
const FILTER_MICROS = 60;

/** `idle` is the cost of one editor in a second. */
export function sizing(keystroke: CpuTimes, idle: CpuTimes): object[] {
  return USERS.map((users) => {
    const rate = users * KEYSTROKES_PER_USER;
    const cores = (part: keyof CpuTimes): number => (rate * keystroke[part] + users * idle[part]) / 1e6;
    const servers = Math.ceil(cores("servers") / SERVER_LOAD);
    const database = Math.ceil(cores("PostgreSQL") + (rate * servers * FILTER_MICROS) / 1e6);
    return { "connected users": users, "keystrokes a second": rate, servers, "busy PostgreSQL cores": database };
  });
}
