// The admin client for users, role-based access control (RBAC) and tokens.

import { createHash, randomBytes } from "node:crypto";
import type { cache } from "../../gen/messages.js";
import { adminServiceDefinition as admin } from "../../gen/services.js";
import { type Role, tokenText } from "../../model/user.js";
import { checkOptions } from "../unknown-options.js";
import { checkArguments, userSignatures } from "./admin-arguments.js";
import type { AdminCalls } from "./admin-calls.js";
import type { AdminOptions } from "./admin-options.js";
import type { ChangeView } from "./admin-view.js";

/** A role granted on a set of namespaces. */
export type GrantView = {
  readonly role: Role;
  /** A namespace name, a prefix followed by `*`, or `*` for all namespaces and the cluster. */
  readonly namespaces: string;
};

/** A token's metadata, without its secret. */
export type TokenView = {
  readonly id: string;
  /** Unix time in milliseconds; undefined if the token does not expire. */
  readonly expiresAt: number | undefined;
  /** Unix time in milliseconds. */
  readonly createdAt: number;
};

/** A user with its roles and tokens. */
export type UserView = {
  readonly name: string;
  readonly grants: readonly GrantView[];
  readonly tokens: readonly TokenView[];
  /** Client certificates issued before this Unix time, in seconds, are rejected. */
  readonly certificatesSince: number;
};

/** The use of one token from one host. */
export type TokenUseView = {
  /** The token's ID. */
  readonly token: string;
  readonly host: string;
  /** Open connections. */
  readonly connections: number;
  /** Unix time in milliseconds. Each node remembers the last host of a token until it restarts. */
  readonly lastLoginAt: number | undefined;
};

/** Who uses tokens. The clients of `silentNodes`, which did not respond, are missing. */
export type TokenUsesView = {
  readonly uses: readonly TokenUseView[];
  readonly silentNodes: readonly string[];
};

/** A newly created token. Its secret cannot be retrieved later. */
export type NewToken = { readonly id: string; readonly token: string };

/** Manages users, available as `client.admin.users`. Requires the `admin` role on `*`. */
export class UserAdmin {
  static {
    checkArguments(UserAdmin.prototype, userSignatures);
  }

  readonly #parts: AdminCalls;

  /** @internal Use `client.admin.users`. */
  constructor(parts: AdminCalls) {
    this.#parts = parts;
  }

  /** Lists all users, sorted by name. */
  async list(options: AdminOptions = {}): Promise<readonly UserView[]> {
    const reply = await this.#parts.query(admin.listUsers, {}, options);
    return reply.users.map(userViewOf);
  }

  /** Lists the hosts that use each token, which shows when an old one can be revoked. */
  async tokenUses(options: AdminOptions = {}): Promise<TokenUsesView> {
    const reply = await this.#parts.query(admin.listTokenUses, {}, options);
    const uses = reply.uses.map((one) => ({
      token: one.token ?? "",
      host: one.host ?? "",
      connections: one.connections ?? 0,
      lastLoginAt: one.lastLoginAt || undefined,
    }));
    return { uses, silentNodes: reply.silentNodes };
  }

  /** Creates a user. The name has 1 to 64 characters from `a-z 0-9 . _ -`. */
  create(
    name: string,
    grants: readonly GrantView[] = [],
    options: AdminOptions = {},
  ): Promise<ChangeView> {
    return this.#parts.change(
      admin.createUser,
      { name, grants: grants.map(grantMessage) },
      options,
    );
  }

  /** Deletes a user with its roles and tokens. */
  delete(name: string, options: AdminOptions = {}): Promise<ChangeView> {
    return this.#parts.change(admin.deleteUser, { name }, options);
  }

  /** Grants roles to a user. */
  grant(name: string, grants: readonly GrantView[], options: AdminOptions = {}) {
    const request = { name, add: grants.map(grantMessage), remove: [] };
    return this.#parts.change(admin.changeGrants, request, options);
  }

  /** Removes roles from a user. */
  ungrant(name: string, grants: readonly GrantView[], options: AdminOptions = {}) {
    const request = { name, add: [], remove: grants.map(grantMessage) };
    return this.#parts.change(admin.changeGrants, request, options);
  }

  /**
   * Creates a token for a user. Only the result contains it; the cluster receives its hash.
   * @param expiresAt Unix time in milliseconds. Default: no expiry
   */
  async newToken(
    name: string,
    { expiresAt, ...options }: AdminOptions & { readonly expiresAt?: number | undefined } = {},
  ): Promise<NewToken> {
    const id = randomBytes(6).toString("hex");
    const token = tokenText(id, randomBytes(32).toString("base64url"));
    const hash = createHash("sha256").update(token).digest("hex");
    const request = { name, id, hash, ...(expiresAt === undefined ? {} : { expiresAt }) };
    await this.#parts.change(admin.addToken, request, options);
    return { id, token };
  }

  /** Revokes a user's tokens or client certificates on every node. */
  revoke(
    name: string,
    what: {
      /** The ids of the tokens to revoke, or "all". Default: none. */
      readonly tokens?: readonly string[] | "all" | undefined;
      /** Revokes all certificates issued to the user so far. Default: false. */
      readonly certificates?: boolean | undefined;
    },
    options: AdminOptions = {},
  ): Promise<ChangeView> {
    const { tokens = [], certificates = false } = what;
    const request = {
      name,
      tokens: tokens === "all" ? [] : [...tokens],
      allTokens: tokens === "all",
      certificatesBefore: certificates ? Math.ceil(Date.now() / 1000) : 0,
    };
    return this.#parts.change(admin.revokeAccess, request, options);
  }
}

/** @throws {CacheError} INVALID_ARGUMENT if the grant has another field, such as an expiry */
export function grantMessage(grant: GrantView): cache.v1.Grant.$Properties {
  checkOptions("a grant", grant, { role: true, namespaces: true });
  return { role: grant.role, namespaces: grant.namespaces };
}

function userViewOf(user: cache.v1.User.$Properties): UserView {
  return {
    name: user.name ?? "",
    grants: (user.grants ?? []).map((one) => {
      return { role: (one.role ?? "") as Role, namespaces: one.namespaces ?? "" };
    }),
    tokens: (user.tokens ?? []).map((one) => {
      const expiresAt = one.expiresAt ?? undefined;
      return { id: one.id ?? "", expiresAt, createdAt: one.createdAt ?? 0 };
    }),
    certificatesSince: user.certificatesSince ?? 0,
  };
}
