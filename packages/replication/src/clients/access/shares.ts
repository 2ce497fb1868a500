// What a node has shared by links. Each secret stands for one rule; only its hash is stored.
import { type GroupId, type BaseGroupStorage, StorageError, checkGroupId } from "@coppice/storage";
import { bytesToHex, randomBytes, sha256, utf8ToBytes, decodeJson, encodeJson } from "../../basics/bytes.ts";
import { writeSecret } from "../../basics/secrets.ts";
import type { Rules, User } from "./permissions/rules.ts";
import { checkNames, checkStrings, invalid } from "../../basics/option-checks.ts";
import { SHARE_SECRET, formatShareLink, isShareLevel } from "./share-link.ts";

/** Among the node's secrets: a list of {@link StoredShare}, as JSON. */
const FILE = "shares";

/** Options of `Node.share`. */
export interface ShareOptions {
  /** When the link expires, in Unix milliseconds. Default: never. */
  readonly expiresAt?: number;
  /** Where others reach this node as clients. Default: the addresses of the transport `clients`. */
  readonly addresses?: readonly string[];
}

/** A share link without its secret. Its bearers are the user `share:ID`. */
export interface Share {
  readonly id: string;
  readonly group: GroupId;
  readonly level: keyof Rules;
  readonly expiresAt?: number;
}

/** A new share, whose link cannot be retrieved again. */
export interface NewShare extends Share {
  readonly link: string;
}

interface StoredShare extends Share {
  readonly hash: string;
}

/** Where several servers keep their shares: one {@link StoredShare} as JSON under each id. */
export interface ShareRows {
  list(): Promise<readonly Uint8Array[]>;
  /** `add` and `remove` resolve after the watcher has reloaded. */
  add(id: string, body: Uint8Array, lifetimeMs: number | undefined): Promise<void>;
  remove(id: string): Promise<boolean>;
  /** Calls back after changes by any server. */
  watch(reload: () => Promise<void>): void;
  /** Rechecks a user on this server only. */
  recheck(user: string): void;
}

export interface SharesEnvironment {
  /** Takes the place of the storage. */
  readonly rows?: ShareRows | undefined;
  readonly storage: BaseGroupStorage;
  addresses(): readonly string[];
  now(): number;
  recheck(user: string): void;
}

export class Shares {
  readonly #environment: SharesEnvironment;
  readonly #shares: Map<string, StoredShare>;
  /** The last change of the stored list: they are written one after the other. */
  #written: Promise<void> = Promise.resolve();

  private constructor(environment: SharesEnvironment, shares: readonly StoredShare[]) {
    this.#environment = environment;
    this.#shares = new Map(shares.map((share) => [share.id, share]));
  }

  /** Rejects with `CORRUPT`. */
  static async open(environment: SharesEnvironment): Promise<Shares> {
    const { rows } = environment;
    if (rows !== undefined) {
      const shares = new Shares(environment, []);
      rows.watch(() => shares.#reload(rows));
      await shares.#reload(rows);
      return shares;
    }
    const bytes = await environment.storage.readSecret(FILE);
    try {
      return new Shares(environment, bytes === undefined ? [] : (decodeJson(bytes) as StoredShare[]));
    } catch (cause) {
      const message = `the list of share links cannot be read: remove the file ${FILE}, and share again`;
      throw new StorageError("CORRUPT", message, { cause });
    }
  }

  async #reload(rows: ShareRows): Promise<void> {
    const stored = (await rows.list()).map((body) => decodeJson(body) as StoredShare);
    const former = [...this.#shares.keys()];
    this.#shares.clear();
    for (const share of stored) this.#shares.set(share.id, share);
    for (const id of former) if (!this.#shares.has(id)) rows.recheck(userOf(id));
  }

  /** Whether a credential has the form of a link's secret, valid or not. */
  isSecret(credential: string): boolean {
    return SHARE_SECRET.test(credential);
  }

  /** The user of a secret; undefined for every other credential. */
  identify(credential: string): User | undefined {
    const share = this.#shares.get(SHARE_SECRET.exec(credential)?.[1] ?? "");
    // The time to compare hashes tells nothing of a secret.
    if (share === undefined || share.hash !== hashOf(credential)) return undefined;
    return { id: userOf(share.id), rules: { [share.level]: [share.group] }, expiresAt: share.expiresAt };
  }

  isBearer(user: User): boolean {
    return /^share:[0-9a-f]{16}$/.test(user.id);
  }

  list(): Share[] {
    return this.#valid().map(({ hash: _hash, ...share }) => structuredClone(share));
  }

  async add(group: GroupId, level: keyof Rules, options: ShareOptions): Promise<NewShare> {
    checkNames("share", options, { expiresAt: true, addresses: true });
    checkGroupId(group);
    const { expiresAt, addresses = this.#environment.addresses() } = options;
    if (!isShareLevel(level)) throw invalid(`the level of a share must be read, write or delete, not ${String(level)}`);
    if (expiresAt !== undefined && !(Number.isFinite(expiresAt) && expiresAt > this.#environment.now())) {
      throw invalid(`expiresAt must be a time in the future, in Unix milliseconds, not ${expiresAt}`);
    }
    if (checkStrings("addresses", addresses).length === 0) {
      throw invalid("the transport `clients` has no address: let it listen, or give share the option addresses");
    }
    const share = { id: bytesToHex(randomBytes(8)), group, level, ...(expiresAt !== undefined && { expiresAt }) };
    const credential = `share_${share.id}_${bytesToHex(randomBytes(32))}`;
    await this.#store({ ...structuredClone(share), hash: hashOf(credential) });
    return { ...share, link: formatShareLink({ addresses, credential, group, level }) };
  }

  async #store(share: StoredShare): Promise<void> {
    const { rows } = this.#environment;
    const lifetimeMs = share.expiresAt && Math.ceil(share.expiresAt - this.#environment.now());
    if (rows !== undefined) return await rows.add(share.id, encodeJson(share), lifetimeMs);
    this.#shares.set(share.id, share);
    await this.#write().catch((error: unknown) => {
      this.#shares.delete(share.id);
      throw error;
    });
  }

  async remove(id: string): Promise<boolean> {
    const { rows } = this.#environment;
    if (rows !== undefined) return /^[0-9a-f]{16}$/.test(id) && (await rows.remove(id));
    const wasThere = this.#shares.delete(id);
    if (wasThere) this.#environment.recheck(userOf(id));
    // Also when it was not: an earlier call may have failed to store that.
    await this.#write();
    return wasThere;
  }

  #valid(): StoredShare[] {
    const now = this.#environment.now();
    return [...this.#shares.values()].filter(({ expiresAt = Infinity }) => expiresAt > now);
  }

  #write(): Promise<void> {
    const write = (): Promise<void> =>
      writeSecret(this.#environment.storage, FILE, utf8ToBytes(JSON.stringify(this.#valid())));
    return (this.#written = this.#written.then(write, write));
  }
}

function userOf(id: string): string {
  return `share:${id}`;
}

function hashOf(credential: string): string {
  return bytesToHex(sha256(utf8ToBytes(credential)));
}
