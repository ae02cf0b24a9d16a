// The operators' client for users, their roles and tokens.

import { createHash, randomBytes } from "node:crypto";
import type { cache } from "../../gen/messages.js";
import { adminServiceDefinition as admin } from "../../gen/services.js";
import { type Role, tokenText } from "../../model/user.js";
import type { UnaryMethod } from "../call/unary-call.js";
import type { AdminOptions } from "./admin-options.js";
import type { ChangeView } from "./admin-view.js";

/** A role on some namespaces. */
export type GrantView = {
  readonly role: Role;
  /** A name, a beginning followed by `*`, or `*` alone: all namespaces and the cluster itself. */
  readonly namespaces: string;
};

/** A token, without its secret part. */
export type TokenView = {
  readonly id: string;
  /** Wall clock in milliseconds; undefined = it does not expire. */
  readonly expiresAt: number | undefined;
  readonly createdAt: number;
};

export type UserView = {
  readonly name: string;
  readonly grants: readonly GrantView[];
  readonly tokens: readonly TokenView[];
  /** Certificates issued before this time are refused: seconds since 1970. */
  readonly certificatesSince: number;
};

/** The token of one user. Nobody can show it again. */
export type NewToken = { readonly id: string; readonly token: string };

/** How the operators' client asks and changes. */
export type AdminCalls = {
  readonly ask: <Request extends object, Reply extends object>(
    method: UnaryMethod<Request, Reply>,
    request: Request,
    options: AdminOptions,
    hedgeMs?: number,
  ) => Promise<Reply>;
  readonly change: <Request extends object>(
    method: UnaryMethod<Request, cache.v1.AdminChange>,
    request: Request,
    options: AdminOptions,
  ) => Promise<ChangeView>;
};

/** Users of a cluster. All of it needs the role `admin` on `*`. */
export class UserAdmin {
  readonly #parts: AdminCalls;

  /** @internal Use `client.admin.users`. */
  constructor(parts: AdminCalls) {
    this.#parts = parts;
  }

  /** All users, by name. */
  async list(options: AdminOptions = {}): Promise<readonly UserView[]> {
    const reply = await this.#parts.ask(admin.listUsers, {}, options);
    return reply.users.map(userViewOf);
  }

  create(
    name: string,
    grants: readonly GrantView[] = [],
    options: AdminOptions = {},
  ): Promise<ChangeView> {
    return this.#parts.change(admin.createUser, { name, grants: grants.map(copied) }, options);
  }

  delete(name: string, options: AdminOptions = {}): Promise<ChangeView> {
    return this.#parts.change(admin.deleteUser, { name }, options);
  }

  /** Gives a user roles. */
  grant(name: string, grants: readonly GrantView[], options: AdminOptions = {}) {
    const request = { name, add: grants.map(copied), remove: [] };
    return this.#parts.change(admin.changeGrants, request, options);
  }

  /** Takes roles from a user. */
  ungrant(name: string, grants: readonly GrantView[], options: AdminOptions = {}) {
    const request = { name, add: [], remove: grants.map(copied) };
    return this.#parts.change(admin.changeGrants, request, options);
  }

  /**
   * Makes a token. It exists only in the result: the cluster gets and stores its hash.
   * @param expiresAt wall clock in milliseconds. Default: it does not expire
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

  /** Refuses a user's tokens, or all certificates that it has by now, on every node. */
  revoke(
    name: string,
    what: {
      /** Ids of tokens, or all. */
      readonly tokens?: readonly string[] | "all" | undefined;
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

function copied({ role, namespaces }: GrantView): cache.v1.Grant.$Properties {
  return { role, namespaces };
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
