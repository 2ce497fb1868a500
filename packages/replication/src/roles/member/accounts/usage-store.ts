// Where the usage of accounts outlives a process: in secrets of the node's storage, or in records of its fleet.
import type { SharedJournal } from "@coppice/storage/fleet";
import { bytesToHex, randomBytes, sha256, utf8ToBytes } from "../../../basics/bytes.ts";
import type { Driver } from "../../../node/driver.ts";
import { NODE_SECRETS, type SecretName, writeSecret } from "../../../basics/secrets.ts";
import type { Account, Shares } from "./account.ts";
import { isWellFormed } from "./authorship.ts";

const KIND = "usage";
const CLAIM_MS = 10_000;
const CONCURRENT_MAX = 2;

type Stored = readonly (readonly [user: string, shares: Shares])[];

export interface UsageStore {
  /** What is read at the start. */
  readAll(): Promise<Stored>;
  /** Stores the changes of some accounts, and takes those of other servers. */
  sync(due: readonly Account[], all: Iterable<Account>): Promise<void>;
}

function encode(accounts: Stored): Uint8Array {
  return utf8ToBytes(JSON.stringify({ version: 1, accounts }));
}

/** Damaged usage counts as none: it must not keep a server from starting. */
function decode(bytes: Uint8Array | undefined): Stored {
  try {
    const { version, accounts } = JSON.parse(new TextDecoder().decode(bytes)) as { version: number; accounts: Stored };
    const isValid = accounts.every(
      ([user, shares]) =>
        typeof user === "string" &&
        shares.every(
          ([key, size, authorship]) =>
            typeof key === "string" && Number.isFinite(size) && (authorship === undefined || isWellFormed(authorship)),
        ),
    );
    return version === 1 && isValid ? accounts : [];
  } catch {
    return [];
  }
}

function hashOf({ id }: Account): Uint8Array {
  return sha256(utf8ToBytes(id));
}

export function usageInSecrets(storage: Driver["storage"]): UsageStore {
  // Several, so that a save rewrites only a part of the accounts.
  const secrets = NODE_SECRETS.filter((name) => name.startsWith("usage-"));
  const names = new WeakMap<Account, SecretName>();
  const nameOf = (account: Account): SecretName => {
    const name = names.get(account) ?? (secrets[(hashOf(account)[0] as number) % secrets.length] as SecretName);
    names.set(account, name);
    return name;
  };
  const outdated = new Set<SecretName>();
  return {
    readAll: async () => (await Promise.all(secrets.map((name) => storage.readSecret(name)))).flatMap(decode),
    async sync(due, all) {
      for (const account of due) if (account.unsaved.size > 0) outdated.add(nameOf(account));
      const accounts = outdated.size === 0 ? [] : [...all];
      for (const name of outdated) {
        const own = accounts.filter((account) => nameOf(account) === name);
        const stored: Stored = own.map((account) => [account.id, account.save(false)]);
        await writeSecret(storage, name, encode(stored.filter(([, shares]) => shares.length > 0)));
        outdated.delete(name);
      }
    },
  };
}

export function usageInFleet(journal: SharedJournal): UsageStore {
  const syncOne = async (account: Account): Promise<void> => {
    const name = bytesToHex(hashOf(account)).slice(0, 32);
    const read = async (): Promise<Shares> => decode(await journal.readKept(KIND, name))[0]?.[1] ?? [];
    if (account.unsaved.size === 0) return account.adopt(await read());
    const claim = { kind: `${KIND}-lock`, name, owner: bytesToHex(randomBytes(12)), lifetimeMs: CLAIM_MS };
    if ((await journal.claim(claim)) !== "claimed") return account.adopt(await read());
    try {
      // A failed `keep` may have taken effect. Its changes are dropped, because counting them twice would refuse honest writes.
      account.adopt(await read());
      await journal.keep({ kind: KIND, name, body: encode([[account.id, account.save(true)]]) });
    } finally {
      await journal.release(claim);
    }
  };
  // A read that overlapped a save of its account would lack the changes that are being saved.
  const syncs = new WeakMap<Account, Promise<void>>();
  const syncInTurn = (account: Account): Promise<void> => {
    const begin = (): Promise<void> => syncOne(account);
    const syncing = syncs.get(account)?.then(begin, begin) ?? begin();
    syncs.set(account, syncing);
    return syncing;
  };
  return {
    readAll: () => Promise.resolve([]),
    async sync(due) {
      const waiting = due.values();
      const work = async (): Promise<void> => {
        for (const account of waiting) await syncInTurn(account);
      };
      const results = await Promise.allSettled(Array.from({ length: CONCURRENT_MAX }, work));
      for (const result of results) if (result.status === "rejected") throw result.reason;
    },
  };
}
