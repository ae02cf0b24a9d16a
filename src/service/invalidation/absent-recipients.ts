// Finds the caches that an invalidation cannot reach, although the cluster knows of them. A caller
// that waits for all must not get a confirmation while there is one.

import { allowedNamespacesOf } from "../../model/access.js";
import { incomingLinkName, oneWayLinks } from "../../model/links.js";
import { queriesNamespace } from "../../model/queries-namespace.js";
import { qualifiedName, type RegisteredJob } from "../../model/worker-jobs.js";
import type { DataNode } from "../data-node.js";
import type { DeliveryRequest } from "./delivery-message.js";
import type { Subscriptions } from "./subscriptions.js";

/** The names of the regions and purge workers that are missing on this primary. */
export function absentRecipients(
  { state }: Pick<DataNode, "state">,
  subscriptions: Pick<Subscriptions, "hasPurger">,
  { namespace = "", positions, region, isAwaited, isKeysOnly, isLocal }: DeliveryRequest,
): string[] {
  if (!isAwaited || region !== undefined) return [];
  // ⚑ one-way-link-is-missing
  const regions = isLocal ? [] : oneWayLinks(state, namespace);
  const jobs = isKeysOnly ? [] : (state.settings.jobs ?? []);
  const shards = positions.map(({ shard }) => shard);
  // ⚑ absent-purger-is-missing
  const purgers = jobs.filter(
    (job) => isPurgedBy(job, namespace, state) && !subscriptions.hasPurger(job, shards),
  );
  return [
    ...regions.map((link) => `region ${incomingLinkName(link)} (not linked from here)`),
    ...purgers.map((job) => `purge worker of ${qualifiedName(job)} (not connected)`),
  ];
}

function isPurgedBy(
  { kind, user: name, namespaces }: RegisteredJob,
  namespace: string,
  state: DataNode["state"],
): boolean {
  if (kind !== "purge" || state.namespaces.get(namespace)?.config.nearAllowed !== true)
    return false;
  if (!(namespaces?.includes(namespace) ?? namespace !== queriesNamespace)) return false;
  if (name === undefined) return true;
  // Any reader may register a job, which must not block the namespaces of other teams.
  const { grants = [] } = state.users.get(name) ?? {};
  return allowedNamespacesOf({ kind: "user", name, grants }, "follow")?.has(namespace) ?? true;
}
