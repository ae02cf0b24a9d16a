// Role-based access control. One pure function authorizes gRPC, HTTP, Redis and peer requests.

import { unreachable } from "../base/assert.js";
import type { NodeId } from "./ids.js";
import { type Grant, type Role, sameGrant } from "./user.js";

/**
 * An action that a caller requests, on one namespace or on the cluster and all its namespaces.
 *
 * - `see`: topology, status and metrics; for a namespace, its settings and statistics
 * - `read`, `write`: items. Loads are writes
 * - `invalidate`: remove items that can be loaded again, and run a link
 * - `follow`: receive invalidations, which have keys and tags but no values
 * - `operate`: change settings, move data, read the history
 * - `administer`: users, their roles and tokens
 * - `peer`: take part in the cluster as a node
 */
export type Action = ItemAction | "see" | "operate" | "administer" | "peer";
export type ItemAction = "read" | "write" | "invalidate" | "follow";

/** What a command or route can read or affect. */
export type Scope = "connection" | "namespace" | "node" | "cluster";

/**
 * The permission that a command or route requires. Scope `namespace` checks the action on the
 * request's namespace; other scopes check it on the cluster. `none` needs no credentials.
 */
export type Permission = { readonly scope: Scope; readonly action: Action | "none" };

/** A caller whose credentials were checked. */
export type Principal =
  | { readonly kind: "user"; readonly name: string; readonly grants: readonly Grant[] }
  /** A node of the cluster, identified by its certificate. */
  | { readonly kind: "node"; readonly name: NodeId };

/** The roles that allow an action. A denial suggests the first. */
const rolesByAction: Readonly<Record<Exclude<Action, "peer">, readonly Role[]>> = {
  see: ["reader", "writer", "invalidator", "operator", "admin"],
  read: ["reader", "writer", "admin"],
  write: ["writer", "admin"],
  invalidate: ["invalidator", "writer", "admin"],
  follow: ["reader", "invalidator", "writer", "admin"],
  operate: ["operator", "admin"],
  administer: ["admin"],
};

/**
 * Returns a readable reason for denying the action, or undefined if it is allowed.
 * @param namespace undefined means the cluster itself
 */
export function denialReason(
  principal: Principal,
  action: Action,
  namespace?: string,
): string | undefined {
  switch (principal.kind) {
    case "node":
      // A joining node queries the voter list. All its other traffic uses peer connections.
      if (action === "peer" || (action === "see" && namespace === undefined)) return undefined;
      return `the certificate of node ${principal.name} is valid only for peer connections`;
    case "user":
      return userDenialReason(principal, action, namespace);
    default:
      return unreachable(principal);
  }
}

function userDenialReason(
  { name, grants }: Extract<Principal, { kind: "user" }>,
  action: Action,
  namespace: string | undefined,
): string | undefined {
  if (action === "peer") return `user ${name} is not a node: this requires a node certificate`;
  // Clients need the topology, which omits the namespaces that they may not see.
  if (action === "see" && namespace === undefined) return undefined;
  const sufficient = rolesByAction[action];
  const isAllowed = grants.some(
    (one) => sufficient.includes(one.role) && covers(one.namespaces, namespace),
  );
  if (isAllowed) return undefined;
  const where = namespace === undefined ? "the cluster" : `namespace ${namespace}`;
  const role = sufficient[0] ?? "admin";
  const needed = `role ${role} on ${namespace ?? "*"}`;
  return `user ${name} may not ${action} ${where}; that needs the ${needed}`;
}

/** The namespaces on which a caller may perform an action. */
export type AllowedNamespaces = { has(namespace: string): boolean };

/**
 * Returns undefined if all namespaces are allowed. The cost of a lookup does not depend on the
 * number of namespaces.
 */
export function allowedNamespacesOf(
  principal: Principal,
  action: Action,
): AllowedNamespaces | undefined {
  if (isUnlimited(principal, action)) return undefined;
  return { has: (namespace) => denialReason(principal, action, namespace) === undefined };
}

function isUnlimited(principal: Principal, action: Action): boolean {
  if (principal.kind === "node" || action === "peer") return false;
  const sufficient = rolesByAction[action];
  return principal.grants.some((one) => one.namespaces === "*" && sufficient.includes(one.role));
}

/** Whether a grant on these namespaces covers the given one, or the cluster if undefined. */
function covers(namespaces: string, namespace: string | undefined): boolean {
  if (namespaces === "*") return true;
  if (namespace === undefined) return false;
  if (!namespaces.endsWith("*")) return namespaces === namespace;
  return namespace.startsWith(namespaces.slice(0, -1));
}

/** Applies additions and removals to the grants, without duplicates. */
export function applyGrantChange(
  grants: readonly Grant[],
  change: { readonly add: readonly Grant[]; readonly remove: readonly Grant[] },
): readonly Grant[] {
  const retained = grants.filter(
    (one) => !change.remove.some((removed) => sameGrant(removed, one)),
  );
  const added = change.add.filter(
    (one, at) =>
      !retained.some((other) => sameGrant(other, one)) &&
      change.add.findIndex((other) => sameGrant(other, one)) === at,
  );
  return [...retained, ...added];
}
