// Chooses the destination of an operation's next attempt: a nearby replica, a relay around a
// broken link, the client's own region during a partition, or the router's choice.

import { epoch } from "../../model/ids.js";
import type { FailedAttempt, Route, Router } from "../map/router.js";
import type { NodeStreams } from "./node-streams.js";
import type { Operation } from "./operation.js";
import type { Reachability } from "./reachability.js";
import type { RelayRoutes } from "./relay-routes.js";

export type RouteDeps = {
  readonly router: Router;
  readonly streams: Partial<Pick<NodeStreams, "openAt">>;
  readonly reachability: Reachability;
  readonly relays?: Pick<RelayRoutes, "isEmpty" | "relayFor" | "recordRelay" | "removeRelay">;
};

/** Routing information from an operation's earlier attempts. */
export type RouteHistory = {
  readonly tried: readonly FailedAttempt[];
  /** Where the latest attempt went. */
  readonly lastAddress: string | undefined;
  /** Whether the last node tried reported that it is partitioned. */
  readonly wasPartitioned: boolean;
};

/** The history of a first attempt. */
export const noHistory: RouteHistory = { tried: [], lastAddress: undefined, wasPartitioned: false };

export function nextRoute(
  deps: RouteDeps,
  operation: Operation,
  history: RouteHistory,
  at: number,
): Route {
  const { router } = deps;
  const { slot } = operation;
  const near = operation.anyReplica ? replicaRoute(deps, operation, history, at) : undefined;
  if (near !== undefined) return near;
  const address = relayOf(deps, operation, history) ?? entryNodeOf(deps, history);
  if (address === undefined) return router.route(slot, history.tried, at);
  return { address, epoch: epoch(0), latestEpoch: router.epochOf(slot), settled: false };
}

/** The relay node for the primary, unless this operation has already failed there. */
export function relayOf(
  deps: RouteDeps,
  { slot }: Operation,
  history: RouteHistory,
): string | undefined {
  const { router, relays } = deps;
  if (relays === undefined || relays.isEmpty) return undefined;
  const address = relays.relayFor(router.primaryAddress(router.shardOf(slot)));
  if (address === undefined || !wasTried(address, history)) return address;
  relays.removeRelay(address);
  return undefined;
}

function wasTried(address: string, { lastAddress, tried }: RouteHistory): boolean {
  return lastAddress === address || tried.some((one) => one.address === address);
}

/** A replica that may serve the read instead of the primary: the nearest, or a less busy one. */
function replicaRoute(
  { router, streams }: RouteDeps,
  { slot, spreads }: Operation,
  { tried }: RouteHistory,
  at: number,
): Route | undefined {
  const near = router.nearest(slot, tried, at);
  // Other nodes in this region would have to forward the read to the remote primary.
  if (spreads !== true || (near !== undefined && router.isRemote(slot))) return near;
  return router.pickLessBusy(slot, tried, at, (address) => streams.openAt?.(address) ?? 0);
}

/** While the region is partitioned, its own nodes are the first to notice the recovery. */
function entryNodeOf({ reachability }: RouteDeps, history: RouteHistory): string | undefined {
  // After a partitioned local node, try another local one: remote nodes may not respond.
  if (history.wasPartitioned) return reachability.nextLocalNode ?? reachability.entry;
  const address = reachability.entry;
  if (address === undefined || history.lastAddress !== address) return address;
  // The entry node did not respond either. Timeouts at other nodes say nothing about it.
  reachability.endPartition();
  return undefined;
}
