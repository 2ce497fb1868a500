// Judges what is known of a running node, and says what to do. No I/O.
import type { Condition } from "@coppice/replication";
import { counted } from "../../basics/amounts.ts";
import type { BackupsBody } from "../../basics/backup-status.ts";
import type { LoggedNotice } from "../../basics/notice-log.ts";
import { type Member, type MembersBody, displayName, isMissing } from "../members/member.ts";
import { AREAS, type Finding, type Result, SEVERITIES, duration, error, ok, orOk, warning } from "./finding.ts";
import { resultsOf } from "./conditions.ts";

/** An offset includes the time that a heartbeat takes. */
export const OFFSET_MS_MAX = 5000;
const RENEW_MS = 14 * 86_400_000;
/** A notice that nothing takes back counts for so long. */
const RECENT_MS = 600_000;
const LOOPBACK = /^\/(?:ip4\/127\.|ip6\/::1\/)/;

export interface Facts extends MembersBody {
  readonly now: number;
  readonly disks: readonly Result[];
  readonly conditions: readonly Condition[];
  /** Groups with writes from the future: how many, some of them, and the date of the latest write. */
  readonly future: { readonly count: number; readonly groups: readonly string[]; readonly until: number };
  readonly addresses: readonly string[];
  /** The peer ids and addresses that the settings name. */
  readonly configured: readonly string[];
  /** Those of each linked peer. */
  readonly peerAddresses: readonly (readonly string[])[];
  readonly certificateEnd: Date | undefined;
  /** Whether other machines can connect to the HTTP server. */
  readonly isHttpRemote: boolean;
  readonly isDraining: boolean;
  /** Newest first. */
  readonly notices: readonly LoggedNotice[];
  readonly backups: Pick<BackupsBody, "newest" | "failure" | "isOverdue" | "location"> | undefined;
}

/** The facts that the remedies for conditions depend on. */
export type ConditionFacts = Pick<Facts, "now" | "conditions" | "members" | "notices">;

export const NO_PEER = "Check --peer, the firewall, and that the peer runs and admits this node.";

/** At least one finding for each area, the most urgent first. */
export function diagnose(facts: Facts): Finding[] {
  const compared = facts.members.filter(({ clockOffsetMs }) => clockOffsetMs !== null).length;
  const agrees =
    compared === 0 ? "no peer to compare with" : `within ${duration(OFFSET_MS_MAX)} of ${counted(compared, "peer")}`;
  const results: Record<(typeof AREAS)[number], readonly Result[]> = {
    disk: [...storage(facts), ...facts.disks],
    clock: orOk([...clocks(facts), ...futureWrites(facts)], `${agrees}; no writes from the future`),
    addresses: orOk(addresses(facts), facts.addresses.map((address) => address.replace(/\/p2p\/.*/, "")).join(", ")),
    certificates: [certificate(facts)],
    members: orOk(members(facts), `${counted(facts.members.length, "member")}, none missing`),
    versions: [versions(facts)],
    backups: [backups(facts)],
  };
  const findings = AREAS.flatMap((area) => results[area].map((result) => ({ area, ...result })));
  return findings.toSorted((a, b) => SEVERITIES.indexOf(a.severity) - SEVERITIES.indexOf(b.severity));
}

function* storage({ conditions, notices }: Facts): Generator<Result> {
  yield* resultsOf(conditions, ["cannot-store", "damaged", "low-space"]);
  const damage = notices.find(({ code }) => code === "STORAGE_DAMAGED");
  if (damage !== undefined && !conditions.some(({ kind }) => kind === "damaged"))
    yield warning(`damage was found since the start: ${damage.message}`, "Check the disk.");
}

export function* clocks({ members: all, conditions }: ConditionFacts): Generator<Result> {
  const refusal = resultsOf(conditions, ["clock-wrong"]);
  const peers = all.flatMap((one) =>
    one.clockOffsetMs === null ? [] : { name: displayName(one), ms: one.clockOffsetMs },
  );
  const off = peers.filter(({ ms }) => Math.abs(ms) > OFFSET_MS_MAX);
  const [first] = off;
  if (first === undefined) return yield* refusal;
  const isAgainstAll = off.length === peers.length && off.every(({ ms }) => Math.sign(ms) === Math.sign(first.ms));
  if (!isAgainstAll) {
    for (const { name, ms } of off)
      yield warning(`the clock of ${name} is ${offset(ms)} this node's`, `Set the clock of ${name} (NTP).`);
    return yield* refusal;
  }
  const isOne = peers.length === 1;
  const message = `this node's clock is ${offset(-first.ms)} ${isOne ? `that of ${first.name}` : "those of all its peers"}`;
  const remedy = isOne
    ? 'Run "date -u" on both machines, and set the wrong clock (NTP).'
    : "Set this machine's clock (NTP).";
  yield refusal[0]
    ? { ...refusal[0], message: `${message}, so it refuses writes`, remedy: `${remedy} No restart is needed.` }
    : warning(message, remedy);
}

function offset(ms: number): string {
  return `${duration(ms)} ${ms > 0 ? "ahead of" : "behind"}`;
}

function* futureWrites({ future: { count, groups, until }, now }: Facts): Generator<Result> {
  if (count === 0) return;
  const message = `${counted(count, "group")} with writes from the future, up to ${duration(until - now)} ahead: they have won over concurrent writes`;
  const remedy =
    "Once the clocks are correct, write the wrong values again: a write wins over those it has seen. The " +
    "groups stay listed until that time.";
  yield { ...warning(message, remedy), groups };
}

function* addresses({ addresses: own, configured, peerAddresses, notices }: Facts): Generator<Result> {
  const isLocal = (address: string): boolean => LOOPBACK.test(address);
  const listen =
    "Start it with --listen /ip4/0.0.0.0/tcp/4001, and with --announce where it is reached at another address.";
  if (own.length === 0) yield warning("this node does not listen, so no peer can dial it", listen);
  else if (own.every(isLocal) && peerAddresses.some((theirs) => theirs.length > 0 && !theirs.some(isLocal))) {
    yield warning("this node listens on loopback only, so its peers on other machines cannot dial it", listen);
  }
  // Dials of members are told with them.
  const dial = notices.find(
    ({ code, peer, message }) =>
      isDialFailure(code) && peer === undefined && configured.some((one) => message.includes(one)),
  );
  if (dial !== undefined && peerAddresses.length === 0) {
    yield error(`no peer is linked: ${dial.message}`, NO_PEER);
  }
}

export function isDialFailure(code: string): boolean {
  return ["DIAL_FAILED", "NOT_ADMITTED", "CLOCK_SKEW", "VERSION_MISMATCH"].includes(code);
}

/** Whether a notice is of a failed dial from before the member entered its present state, so that it does not explain that state. */
export function isFormerDialFailure({ peer, code, at }: LoggedNotice, member: Member): boolean {
  return peer === member.peer && isDialFailure(code) && at <= Date.parse(member.since) - OFFSET_MS_MAX;
}

export function certificate({
  certificateEnd,
  isHttpRemote,
  now,
}: Pick<Facts, "certificateEnd" | "isHttpRemote" | "now">): Result {
  if (certificateEnd === undefined) {
    const remedy = "Start the node with --http-tls-cert and --http-tls-key, unless a proxy or the network encrypts.";
    return isHttpRemote
      ? warning("other machines reach HTTP without TLS", remedy)
      : ok("none needed: HTTP is served on loopback");
  }
  const leftMs = certificateEnd.getTime() - now;
  const remedy = "Renew the files of --http-tls-cert and --http-tls-key. No restart is needed.";
  if (leftMs <= 0) return error(`the HTTPS certificate expired ${duration(leftMs)} ago`, remedy);
  const message = `the HTTPS certificate expires in ${duration(leftMs)}`;
  return leftMs < RENEW_MS ? warning(message, remedy) : ok(message);
}

function* members(facts: Facts): Generator<Result> {
  const twice = facts.notices.find(({ code, at }) => code === "DUPLICATE_IDENTITY" && facts.now - at < RECENT_MS);
  if (twice !== undefined) yield error(`${duration(facts.now - twice.at)} ago: ${twice.message}`, "Stop the copy.");
  yield* resultsOf(facts.conditions, ["removed", "copying", "stuck"]);
  if (isRemoved(facts)) return;
  yield* absences(facts);
  for (const problem of facts.rosterProblems) {
    yield warning(
      problem,
      'Give the domain the same roster on every node, and keep all that it names running: "all" and "collect" wait for each.',
    );
  }
  const waits = facts.notices.find(({ code }) => code === "COLLECTION_WAITS");
  if (waits !== undefined && facts.now - waits.at < RECENT_MS)
    yield warning(
      waits.message,
      'Start or upgrade absent members, or run "coppice members remove" for each. For a copy, run "coppice collect --force".',
    );
  if (facts.isDraining)
    yield warning(
      "this node is drained, so load balancers avoid it",
      'Restart this node, or run "coppice drain --undo".',
    );
}

/** Remedies that concern other members would mislead on a removed node. */
function isRemoved({ conditions }: ConditionFacts): boolean {
  return conditions.some(({ kind }) => kind === "removed");
}

export function* absences(facts: ConditionFacts): Generator<Result> {
  if (isRemoved(facts)) return;
  const absent = facts.members.filter(({ peer }) => facts.conditions.some(({ peers }) => peers?.includes(peer)));
  // A node learns of its removal only when it connects to a member.
  if (absent.length > 1 && absent.length === facts.members.length - 1) {
    yield error(
      "this node reaches no other member, so what is written here stays here",
      'Run "coppice members" on another node. If this one is not listed there, it was removed: stop it, or add it again.',
    );
  }
  for (const member of absent) yield { ...missing(member, facts), condition: "members-missing" };
}

export function reach(name: string): string {
  return `Start ${name}, or repair the network to it.`;
}

function missing(member: Member, { notices, now }: ConditionFacts): Result {
  const since = Date.parse(member.since);
  const last = notices.find(
    (notice) => notice.peer === member.peer && isDialFailure(notice.code) && !isFormerDialFailure(notice, member),
  );
  const behind = member.behindGroups === null ? "" : `, ${counted(member.behindGroups, "group")} behind`;
  const message = `${displayName(member)} has been missing for ${duration(now - since)}${behind}${last === undefined ? "" : `: ${last.message}`}`;
  return last?.code === "NOT_ADMITTED"
    ? error(
        message,
        'One of the two was removed or never admitted. If it belongs here, run "coppice members add" where it is refused.',
      )
    : error(message, `${reach(displayName(member))} If it is permanently gone: coppice members remove ${member.peer}`);
}

function versions({ members: all }: Facts): Result {
  const [own, ...others] = all.filter((member) => !isMissing(member));
  const programs = others.filter(({ version }) => version === null);
  const differing = others.filter((member) => member.version !== own?.version && !programs.includes(member));
  const except =
    programs.length === 0 ? "" : `, except that programs report no version: ${programs.map(displayName).join(", ")}`;
  if (differing.length === 0) return ok(`all reachable members run ${own?.version}${except}`);
  const list = differing.map((member) => `${displayName(member)} ${member.version}`).join(", ");
  return warning(`this node runs ${own?.version}; ${list}`, "Finish the upgrade, one node at a time.");
}

function backups({ backups: state, now }: Facts): Result {
  if (state === undefined) {
    return warning(
      "this node makes no backups",
      "Start one member with --backup-to DIR or s3://BUCKET/PREFIX: replicas do not undo a deletion.",
    );
  }
  const { newest, failure, isOverdue, location } = state;
  const age =
    newest === null
      ? `no backup in ${location} yet`
      : `the newest backup is ${duration(now - Date.parse(newest.at))} old`;
  const message = failure === null ? age : `${age}; the last attempt failed: ${failure.message}`;
  const remedy = `${failure === null ? "Run" : "Fix that, then run"} "coppice backups now".`;
  if (isOverdue) return error(message, remedy);
  return failure !== null || newest === null ? warning(message, remedy) : ok(message);
}
