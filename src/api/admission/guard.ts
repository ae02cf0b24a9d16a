// Authentication and role-based access control (RBAC) for all listeners of a node. Checks use the
// current control state, so a revocation takes effect at once, even on open connections.

import { createHash, timingSafeEqual } from "node:crypto";
import { getOrCreate } from "../../base/maps.js";
import type { NodeWarnings } from "../../driver/node-warnings.js";
import {
  type Action,
  type AllowedNamespaces,
  allowedNamespacesOf,
  denialReason,
  type Principal,
} from "../../model/access.js";
import { CacheError } from "../../model/cache-error.js";
import type { CertificateIdentity } from "../../model/certificate-identity.js";
import { type AccessToken, findUser, tokenIdOf, type User, type Users } from "../../model/user.js";
import type { Clock } from "../../ports/clock.js";
import type { Logger } from "../../ports/logger.js";
import type { Metrics } from "../../ports/metrics.js";
import { FailedLogins } from "./failed-logins.js";

/** The credentials and the address of a caller. Only the address is logged. */
export type Credentials = {
  /** The remote address, without the port. */
  readonly address: string;
  readonly token?: string | undefined;
  /** The user that the token must belong to, if the protocol supplies one. */
  readonly user?: string | undefined;
  /** The subject of the connection's certificate, or its fault. Ignored if a token is present. */
  readonly certificate?: CertificateIdentity | { kind: "invalid"; reason: string } | undefined;
};

/**
 * Callers that must authenticate: `all`; only those that present credentials, while a cluster
 * enables authentication (`willing`); or `nobody`, which ignores credentials.
 */
export type AuthMode = "all" | "willing" | "nobody";

export type GuardOptions = {
  readonly authMode: AuthMode;
  readonly users: () => Users;
  /** Whether the node has not caught up with a leader since it started. */
  readonly mayLackUsers?: () => boolean;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: Metrics;
  readonly warnings: Pick<NodeWarnings, "raise">;
};

/** A token in use is reported for the last fifth of its lifetime, and for at most two weeks. */
const expiryNotice = { share: 0.2, msMax: 14 * 24 * 3_600_000, repeatMs: 60_000 };

/** `at` is Unix time in milliseconds. */
type Login = { readonly address: string; readonly at: number };

type Credential =
  | { readonly kind: "token"; readonly token: string; readonly user: string | undefined }
  | { readonly kind: "certificate"; readonly subject: CertificateIdentity };

/** An authenticated caller. Check {@link Guard.checkAccess} before each of its actions. */
export class Caller {
  /** The user's name, for the history; undefined means anonymous. */
  readonly name: string | undefined;
  /** Undefined if the caller is unrestricted, as when security is off. */
  readonly credential: Credential | undefined;
  /** The inputs and result of the last check, cached. */
  users: Users | undefined;
  recheckAt = Number.POSITIVE_INFINITY;
  principal: Principal | CacheError | undefined;
  /** The namespaces of the last permitted read and write, cached. */
  lastReadable: string | undefined;
  lastWritable: string | undefined;

  constructor(name: string | undefined, credential: Credential | undefined) {
    this.name = name;
    this.credential = credential;
  }

  /** The public part of the caller's token, if it used one. */
  get tokenId(): string | undefined {
    return this.credential?.kind === "token" ? tokenIdOf(this.credential.token) : undefined;
  }
}

/** Represents every caller when authentication is off. */
export const anonymous = new Caller(undefined, undefined);

/** The part of the guard that the listeners use. */
export type AccessGuard = Pick<
  Guard,
  "isOpen" | "authenticate" | "checkAccess" | "allows" | "view" | "onAccessChange"
>;

/** A guard that requires no credentials. */
export const openGuard: AccessGuard = {
  isOpen: true,
  authenticate: () => anonymous,
  checkAccess: () => undefined,
  allows: () => true,
  view: () => undefined,
  onAccessChange: () => undefined,
};

export class Guard {
  readonly #options: GuardOptions;
  readonly #failedLogins = new FailedLogins();
  /** The last login of each token here. These tokens work even while their address is blocked. */
  readonly #accepted = new Map<string, Login>();
  /** Cached views, keyed by the roles that they derive from. */
  readonly #views = new WeakMap<object, Map<Action, AllowedNamespaces | undefined>>();
  /** An index from token id to user, for one version of `users`. */
  #owners: { readonly users: Users; readonly byToken: ReadonlyMap<string, User> } | undefined;
  readonly #listeners: (() => void)[] = [];
  /** The users that the listeners last checked against, and when the next token expires. */
  #notified: { readonly users: Users; readonly until: number } | undefined;

  constructor(options: GuardOptions) {
    this.#options = options;
  }

  /** Whether access is unrestricted. */
  get isOpen(): boolean {
    return this.#options.authMode === "nobody";
  }

  /** By token ID. */
  get lastLogins(): ReadonlyMap<string, Login> {
    return this.#accepted;
  }

  /**
   * Authenticates a caller.
   * @param mayDefer whether a starting node rejects an unknown token with the retryable NO_LEADER
   * @throws {CacheError} UNAUTHENTICATED when its credentials are missing, invalid, expired or
   * revoked
   */
  authenticate(credentials: Credentials, mayDefer = false): Caller {
    const { authMode, clock } = this.#options;
    const { address, user, certificate: presented } = credentials;
    const certificate = presented?.kind === "invalid" ? undefined : presented;
    // A token read from a file may end with a newline.
    const token = credentials.token?.trim();
    const isAnonymous = token === undefined && certificate === undefined;
    if (authMode === "nobody" || (authMode === "willing" && isAnonymous)) {
      return anonymous;
    }
    if (isAnonymous && presented?.kind === "invalid")
      throw this.#rejectLogin(address, "certificate", presented.reason);
    const id = token === undefined ? undefined : tokenIdOf(token);
    const isKnown = id !== undefined && this.#accepted.has(id);
    if (token !== undefined && !isKnown && this.#failedLogins.isBlocked(address, clock.now())) {
      this.#options.metrics.count("holdfast_logins_refused_total", 1, { reason: "too-many" });
      throw unauthenticated(`too many failed logins from ${address}; wait ten seconds and retry`);
    }
    const credential: Credential | undefined =
      token !== undefined
        ? { kind: "token", token, user }
        : certificate && { kind: "certificate", subject: certificate };
    // Missing credentials do not count as a failed attempt: some protocols let callers sign in
    // later.
    if (credential === undefined) {
      throw unauthenticated(
        "authentication required: provide a token (HOLDFAST_TOKEN) or a client certificate",
      );
    }
    const caller = new Caller(this.#nameOf(credential), credential);
    const principal = this.#check(caller);
    if (principal instanceof CacheError) {
      const rejection = this.#rejectLogin(address, credential.kind, principal.message, token);
      // The token may be newer than this node's state, and clients do not fall back on a rejection.
      if (mayDefer && caller.name === undefined && this.#options.mayLackUsers?.()) {
        throw new CacheError("NO_LEADER", "unknown token; no Raft leader to check if it is new");
      }
      throw rejection;
    }
    if (id !== undefined) this.#accepted.set(id, { address, at: clock.wall() });
    return caller;
  }

  /**
   * Returns the reason for denying an action, or undefined if it is allowed.
   * @param namespace undefined means the cluster itself
   * @returns PERMISSION_DENIED, or UNAUTHENTICATED once its credentials have expired or are revoked
   */
  checkAccess(caller: Caller, action: Action, namespace?: string): CacheError | undefined {
    if (caller.credential === undefined) return undefined;
    const principal = this.#check(caller);
    if (principal instanceof CacheError) return principal;
    if (namespace !== undefined) {
      if (action === "read" && caller.lastReadable === namespace) return undefined;
      if (action === "write" && caller.lastWritable === namespace) return undefined;
    }
    const reason = denialReason(principal, action, namespace);
    if (reason !== undefined) return new CacheError("PERMISSION_DENIED", reason);
    if (action === "read") caller.lastReadable = namespace;
    if (action === "write") caller.lastWritable = namespace;
    return undefined;
  }

  /** Whether a caller may do something. Unlike {@link checkAccess} it builds no error. */
  allows(caller: Caller, action: Action, namespace?: string): boolean {
    if (caller.credential === undefined) return true;
    const principal = this.#check(caller);
    return (
      !(principal instanceof CacheError) && denialReason(principal, action, namespace) === undefined
    );
  }

  /**
   * Calls a listener whenever a caller may have lost a permission. Connections that receive data
   * without sending requests check their caller again then.
   */
  onAccessChange(listener: () => void): void {
    this.#listeners.push(listener);
  }

  /** Call this after each change of the control state, and regularly, since tokens expire. */
  refresh(): void {
    if (this.isOpen) return;
    const [users, now] = [this.#options.users(), this.#options.clock.wall()];
    if (this.#notified?.users === users && now < this.#notified.until) return;
    let until = Number.POSITIVE_INFINITY;
    for (const { tokens } of users.values()) {
      for (const { expiresAt = until } of tokens) {
        if (expiresAt > now) until = Math.min(until, expiresAt);
      }
    }
    this.#notified = { users, until };
    for (const listener of this.#listeners) listener();
  }

  /**
   * The namespaces on which a caller may perform an action; undefined means all. Returns the same
   * object until the caller's roles change.
   * @throws {CacheError} UNAUTHENTICATED once its credentials have expired or are revoked
   */
  view(caller: Caller, action: Action): AllowedNamespaces | undefined {
    if (caller.credential === undefined) return undefined;
    const principal = this.#check(caller);
    if (principal instanceof CacheError) throw principal;
    const key = principal.kind === "user" ? principal.grants : principal;
    const views = getOrCreate(this.#views, key, () => new Map());
    if (!views.has(action)) views.set(action, allowedNamespacesOf(principal, action));
    return views.get(action);
  }

  /** The caller's identity now. It is looked up again when the users have changed. */
  #check(caller: Caller): Principal | CacheError {
    const users = this.#options.users();
    const isFresh = caller.users === users && this.#options.clock.wall() < caller.recheckAt;
    if (isFresh && caller.principal !== undefined) return caller.principal;
    caller.users = users;
    caller.lastReadable = undefined;
    caller.lastWritable = undefined;
    caller.principal = this.#principalOf(caller, users);
    return caller.principal;
  }

  #principalOf(caller: Caller, users: Users): Principal | CacheError {
    const { credential } = caller;
    if (credential === undefined)
      return unauthenticated("authentication required: provide a token or a client certificate");
    if (credential.kind === "token") return this.#verifyToken(caller, credential, users);
    const { subject: of } = credential;
    if (of.kind === "node") return of;
    const user = findUser(users, of.name);
    if (user === undefined)
      return unauthenticated(
        `the client certificate names an unknown user, ${of.name}; create it with cachectl user`,
      );
    if (of.issuedAt < user.certificatesSince) {
      const [issued, since] = [of.issuedAt, user.certificatesSince].map(timeText);
      const times = `it was issued at ${issued}, before the cutoff of ${since}`;
      return unauthenticated(
        `the client certificate of ${of.name} is revoked: ${times}; issue a new one`,
      );
    }
    return principalOf(user);
  }

  #verifyToken(
    caller: Caller,
    credential: Extract<Credential, { kind: "token" }>,
    users: Users,
  ): Principal | CacheError {
    const id = tokenIdOf(credential.token);
    const user = id === undefined ? undefined : this.#byToken(users).get(id);
    const record = user?.tokens.find((one) => one.id === id);
    if (user === undefined || record === undefined || !matchesToken(record, credential.token)) {
      return unauthenticated("the token is invalid or revoked");
    }
    if (credential.user !== undefined && credential.user !== user.name) {
      return unauthenticated("the token is invalid or revoked");
    }
    const { expiresAt = Number.POSITIVE_INFINITY } = record;
    caller.recheckAt = expiresAt;
    if (this.#options.clock.wall() >= expiresAt) {
      return unauthenticated(
        `token ${record.id} of user ${user.name} has expired; create a new token`,
      );
    }
    if (record.expiresAt !== undefined) caller.recheckAt = this.#warnOfExpiry(record, expiresAt);
    return principalOf(user);
  }

  /** Warns if a token that was just used expires soon. Returns when to check its caller again. */
  #warnOfExpiry({ id, createdAt }: AccessToken, expiresAt: number): number {
    const { clock, users, warnings } = this.#options;
    const { share, msMax, repeatMs } = expiryNotice;
    const warnAt = expiresAt - Math.min(msMax, Math.max(0, expiresAt - createdAt) * share);
    if (clock.wall() < warnAt) return warnAt;
    // Only administrators may list users, so the text does not name the owner.
    const remedy = "give its clients a new one; `cachectl user list` shows the owner";
    const time = timeText(Math.floor(expiresAt / 1000));
    const text = `token ${id} is in use and expires at ${time}: ${remedy}`;
    const isResolved = (): boolean => !this.#byToken(users()).has(id);
    warnings.raise({ kind: "token_expiring", text, isResolved }, clock.now());
    return Math.min(expiresAt, clock.wall() + repeatMs);
  }

  #nameOf(credential: Credential): string | undefined {
    if (credential.kind === "certificate") return credential.subject.name;
    return this.#byToken(this.#options.users()).get(tokenIdOf(credential.token) ?? "")?.name;
  }

  #byToken(users: Users): ReadonlyMap<string, User> {
    if (this.#owners?.users !== users) {
      const rows = [...users.values()].flatMap((user) =>
        user.tokens.map(({ id }) => [id, user] as const),
      );
      const byToken = new Map(rows);
      this.#owners = { users, byToken };
      for (const id of this.#accepted.keys()) if (!byToken.has(id)) this.#accepted.delete(id);
    }
    return this.#owners.byToken;
  }

  #rejectLogin(address: string, reason: string, message: string, token?: string): CacheError {
    const { clock, logger, metrics } = this.#options;
    metrics.count("holdfast_logins_refused_total", 1, { reason });
    if (this.#failedLogins.add(address, token && digestOf(token).toString("hex"), clock.now()))
      logger.warn("authentication failed", { address, why: message });
    return unauthenticated(message);
  }
}

function principalOf({ name, grants }: User): Principal {
  return { kind: "user", name, grants };
}

/** Compares the hashes in constant time. */
function matchesToken({ hash }: AccessToken, token: string): boolean {
  const digest = digestOf(token);
  const stored = Buffer.from(hash, "hex");
  return stored.length === digest.length && timingSafeEqual(stored, digest);
}

/** @param seconds since 1970 */
function timeText(seconds: number): string {
  return new Date(seconds * 1000).toISOString().replace(".000", "");
}

function unauthenticated(message: string): CacheError {
  return new CacheError("UNAUTHENTICATED", message);
}

function digestOf(token: string): Buffer {
  return createHash("sha256").update(token).digest();
}
