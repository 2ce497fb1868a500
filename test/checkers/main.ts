// `npm run checker`: random writes through the public API under faults, judged by oracles that know no internals.
import { runCommand } from "../harness/command.ts";
import { UsageError } from "../harness/options.ts";
import { runChecker } from "./checker.ts";

const [name, ...args] = process.argv.slice(2);

await runCommand(async (signal) => {
  switch (name) {
    case "members":
      if (args.includes("--services")) {
        const rest = args.filter((arg) => arg !== "--services");
        return await runChecker((await import("./members/services/round.ts")).services, rest, signal);
      }
      return await runChecker((await import("./members/round.ts")).members, args, signal);
    case "clients":
      return await runChecker((await import("./clients/round.ts")).clients, args, signal);
    case "fleet":
      return await runChecker((await import("./fleet/round.ts")).fleet, args, signal);
    default:
      throw new UsageError("npm run checker -- members [--services]|clients|fleet [--help] [options]");
  }
});
