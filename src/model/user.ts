// The users of a cluster: their roles on namespaces, and the hashes of their tokens. They are part
// of the control state, so all nodes agree on them.

import {
  counter,
  double,
  enumOf,
  list,
  optional,
  struct,
  text,
  type ValueOf,
} from "../base/schema.js";
import type { CacheError } from "./cache-error.js";
import { type ClusterVersion, versionRequiredError } from "./cluster-version.js";

/**
 * `reader`, `writer` and `invalidator` concern items, `operator` the cluster and its settings,
 * `admin` all. A role is encoded as its index, so add new ones at the end.
 */
export const roles = ["reader", "writer", "operator", "admin", "invalidator"] as const;
export type Role = (typeof roles)[number];

const invalidatorVersion = 11;

export function isRole(text: string): text is Role {
  return (roles as readonly string[]).includes(text);
}

/** A role on some namespaces. */
export const grant = struct({
  role: enumOf(roles),
  /** A name, a prefix followed by `*`, or `*` alone: all namespaces and the cluster itself. */
  namespaces: text(),
});
export type Grant = ValueOf<typeof grant>;

export const accessToken = struct({
  /** The public part of the token. It names the token in lists and logs. */
  id: text(),
  /** SHA-256 of the whole token as 64 hexadecimal digits. The token itself is stored nowhere. */
  hash: text(),
  /** The expiry as wall time in milliseconds; undefined if the token never expires. */
  expiresAt: optional(double()),
  /** The creation time by the leader's wall clock. Informational only. */
  createdAt: double(),
});
export type AccessToken = ValueOf<typeof accessToken>;

export const user = struct({
  name: text(),
  grants: list(grant),
  tokens: list(accessToken),
  /** Certificates issued before this Unix time, in seconds, are rejected. */
  certificatesSince: counter(),
});
export type User = ValueOf<typeof user>;
export type Users = ReadonlyMap<string, User>;

/**
 * This user always exists and may do everything. Its certificate gives initial access to a new
 * cluster.
 */
export const adminName = "admin";

const adminGrant: Grant = { role: "admin", namespaces: "*" };

/** A user without roles and tokens. The administrator has its role from the beginning. */
export function newUser(name: string): User {
  const grants = name === adminName ? [adminGrant] : [];
  return { name, grants, tokens: [], certificatesSince: 0 };
}

/** The user of this name, or undefined when there is none. */
export function findUser(users: Users, name: string): User | undefined {
  return users.get(name) ?? (name === adminName ? newUser(name) : undefined);
}

const namePattern = /^[a-z0-9][a-z0-9._-]{0,63}$/;

/** Why a user cannot have this name, or undefined when it can. */
export function userNameProblem(name: string): string | undefined {
  if (namePattern.test(name)) return undefined;
  const shown = JSON.stringify(name.slice(0, 200));
  return `user name ${shown} is not 1 to 64 characters of a-z 0-9 . _ -, beginning with a-z or 0-9`;
}

const grantPattern = /^(?:[A-Za-z0-9._-]{1,128}|[A-Za-z0-9._-]{0,127}\*)$/;

/** Why a role cannot be given on these namespaces, or undefined when it can. */
export function grantProblem({ namespaces }: Grant): string | undefined {
  if (grantPattern.test(namespaces)) return undefined;
  const shown = JSON.stringify(namespaces.slice(0, 200));
  return `${shown} names no namespaces: give a name, a beginning as team-*, or * for all`;
}

/** The error for roles that the nodes of the previous release could not decode. */
export function roleVersionError(
  grants: readonly Grant[],
  present: ClusterVersion,
): CacheError | undefined {
  if (present >= invalidatorVersion) return undefined;
  if (!grants.some(({ role }) => role === "invalidator")) return undefined;
  return versionRequiredError("the role invalidator", { needed: invalidatorVersion, present });
}

/** The roles that occur in the grants, each with its sorted namespaces. */
export function namespacesByRole(grants: readonly Grant[]): [Role, string[]][] {
  return roles.flatMap((role): [Role, string[]][] => {
    const names = grants.filter((one) => one.role === role).map((one) => one.namespaces);
    return names.length === 0 ? [] : [[role, names.sort()]];
  });
}

export function sameGrant(a: Grant, b: Grant): boolean {
  return a.role === b.role && a.namespaces === b.namespaces;
}

/** A token's text, from its public part and 32 random bytes in URL-safe base64. */
export function tokenText(id: string, secret: string): string {
  return `hf_${id}_${secret}`;
}

const tokenPattern = /^hf_([0-9a-f]{12})_[A-Za-z0-9_-]{43}$/;
const tokenIdPattern = /^[0-9a-f]{12}$/;
const hashPattern = /^[0-9a-f]{64}$/;

/** The public part of a token's text, or undefined when the text is not a token. */
export function tokenIdOf(token: string): string | undefined {
  return tokenPattern.exec(token)?.[1];
}

/**
 * Extracts a token from text such as a file's contents, ignoring the line ending and byte order
 * mark. Returns undefined if it is not a token.
 */
export function parseToken(text: string): string | undefined {
  const token = text.trim();
  return tokenIdOf(token) === undefined ? undefined : token;
}

/** Whether these can be the public part and the hash of a token. */
export function isTokenRecord({ id, hash }: Pick<AccessToken, "id" | "hash">): boolean {
  return tokenIdPattern.test(id) && hashPattern.test(hash);
}
