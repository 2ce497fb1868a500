// Accounts, passwords and sessions, in tables that no page has a right to.
import { createHash, randomBytes, scrypt, timingSafeEqual } from "node:crypto";
import { promisify } from "node:util";
import type { Node, User } from "coppice";
import { defineTable, openTable, transact, unchecked } from "coppice/collections";
import { people } from "../model.ts";

const SESSION_MS = 30 * 24 * 3600 * 1000;

const passwords = defineTable({
  name: "passwords",
  key: "name",
  schema: unchecked<{ name: string; salt: string; hash: string }>(),
});
const sessions = defineTable({
  name: "sessions",
  key: "hash",
  schema: unchecked<{ hash: string; name: string; expiresAt: number }>(),
});

const hashPassword = (password: string, salt: string) =>
  promisify<string, string, number, Buffer>(scrypt)(password, salt, 32);
const hashToken = (token: string) => createHash("sha256").update(token).digest("hex");
const refusal = (statusCode: number, message: string) => Object.assign(new Error(message), { statusCode });

export type Accounts = Awaited<ReturnType<typeof openAccounts>>;

export async function openAccounts(node: Node) {
  const [names, secrets, signedIn] = await Promise.all([
    openTable(node, people),
    openTable(node, passwords),
    openTable(node, sessions),
  ]);
  await signedIn.deleteAll({ filter: ({ expiresAt }) => expiresAt < Date.now() });
  return {
    names: () => Array.from(names.rows(), ({ name }) => name),
    has: (name: string) => names.has(name),

    async create(name: string, password: string): Promise<void> {
      if (!/^[a-z][a-z0-9]{1,19}$/.test(name))
        throw refusal(400, "A name has 2 to 20 letters (a–z) or digits, and begins with a letter.");
      if (password.length < 8) throw refusal(400, "A password has at least 8 characters.");
      const salt = randomBytes(16).toString("hex");
      const hash = (await hashPassword(password, salt)).toString("hex");
      if (secrets.has(name)) throw refusal(409, "This name is taken.");
      await transact(() => {
        secrets.put({ name, salt, hash });
        names.put({ name });
      });
    },

    /** Resolves to the token of a new session. */
    async signIn(name: string, password: string): Promise<string> {
      const known = secrets.get(name);
      const hash = await hashPassword(password, known?.salt ?? "");
      if (known === undefined || !timingSafeEqual(hash, Buffer.from(known.hash, "hex")))
        throw refusal(401, "Wrong name or password.");
      const token = randomBytes(32).toString("base64url");
      await signedIn.put({ hash: hashToken(token), name, expiresAt: Date.now() + SESSION_MS });
      return token;
    },

    async signOut(token: string): Promise<void> {
      const session = signedIn.get(hashToken(token));
      if (session === undefined) return;
      await signedIn.delete(session.hash);
      node.recheckAccess({ user: session.name });
    },

    /** Who a token stands for, with the rights to what is their own. */
    identify(token: string): User | undefined {
      const session = signedIn.get(hashToken(token));
      if (session === undefined) return undefined;
      const { name, expiresAt } = session;
      const own = (...domains: string[]) => domains.map((domain) => [domain, name] as const);
      return {
        id: name,
        expiresAt,
        rules: {
          delete: own("texts", "images"),
          write: own("notes", "shares"),
          read: [...own("inbox", "edits"), ["people"]],
        },
      };
    },
  };
}
