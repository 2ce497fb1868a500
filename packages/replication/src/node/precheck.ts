// Runs checks on a node's own writes, so that they fail before a server sees them.
import { entryChanges, isEqualValue } from "@coppice/crdt";
import { validateChecks } from "../clients/access/checks.ts";
import { type Check, reasonOf } from "../clients/access/permissions/check.ts";
import type { User } from "../clients/access/permissions/rules.ts";
import { selectionOf } from "../core/directory/selections.ts";
import type { GroupEngine } from "../core/group/engine.ts";
import { ReplicationError } from "../error.ts";
import { type OptionNames, checkNames, invalid } from "../basics/option-checks.ts";
import { type Precheck, prechecks } from "./replica/group-host.ts";
import { type BaseNode, roleOf } from "./base-node.ts";

/** Options of {@link precheck}. */
export interface PrecheckOptions {
  /** The user as the server's `identify` returns it, as far as the checks read it. */
  readonly user: User;
  /** The list that the server has as `access.checks`. */
  readonly checks: readonly Check[];
}

const OPTIONS: OptionNames<PrecheckOptions> = { user: true, checks: true };

type Entries = Readonly<Record<string, unknown>>;

/** As `entryChanges`, for a whole value. */
function valueChanges({ type }: Check, engine: GroupEngine): ReturnType<typeof entryChanges> {
  const before = engine.value(type);
  return () => {
    const after = engine.value(type);
    return isEqualValue(before, after) ? [] : [["", engine.isEmpty ? undefined : before, after]];
  };
}

/**
 * Runs checks on this node's own writes to tables and replicas. A refused write throws `WRITE_REFUSED` with the reason as its
 * message, and changes nothing. The server still decides, and only it checks the deletion of a group. A second call replaces
 * the first. Returns a function that turns the checks off.
 */
export function precheck(node: BaseNode, options: PrecheckOptions): () => void {
  checkNames("precheck", options, OPTIONS);
  const { user, checks } = options;
  if (typeof user?.id !== "string") throw invalid('precheck needs a user, such as { id: "ann" }');
  validateChecks(checks, "checks");
  const selections = checks.map(({ below }) => selectionOf(below));
  const covering = ({ key }: GroupEngine): Check[] =>
    checks.filter((_, index) => key.startsWith(selections[index] as string));
  const judge = (check: Check, engine: GroupEngine, key: string, before: unknown, after: unknown): void => {
    const reason = isEqualValue(before, after)
      ? undefined
      : reasonOf(check, { user, group: engine.id, key, before, after }, () =>
          Object.values(engine.value(check.type) as Entries),
        );
    if (reason !== undefined) throw new ReplicationError("WRITE_REFUSED", reason);
  };
  const hooks: Precheck = {
    row(engine, key, before, after) {
      for (const check of covering(engine))
        if (check.isKeyed) judge({ ...check, judge: check.judgeShown ?? check.judge }, engine, key, before, after);
    },
    wrap: (engine, fn) => (mutator) => {
      const found = covering(engine);
      const other = found.find(({ type }) => type.name !== engine.typeName);
      if (other !== undefined) throw invalid(`a check covers this group as type ${other.type.name}`);
      const listers = found.map((check) =>
        check.isKeyed ? entryChanges(check.type, engine.state) : valueChanges(check, engine),
      );
      const result = fn(mutator);
      for (const [index, check] of found.entries())
        for (const [key, before, after] of listers[index]?.() ?? []) judge(check, engine, key, before, after);
      return result;
    },
  };
  const { core } = roleOf(node).driver;
  prechecks.set(core, hooks);
  return () => {
    if (prechecks.get(core) === hooks) prechecks.delete(core);
  };
}
