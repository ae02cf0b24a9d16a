// Calls that only one node can serve. A client that cannot reach this node sends them to another
// one, which relays them. Requests for items need no relay: every node forwards those.

/** The header with the id of the node that a call is for. */
export const relayHeader = "holdfast-node";

export const relayedPaths: ReadonlySet<string> = new Set([
  "/cache.v1.AdminService/RaftStatus",
  "/cache.v1.AdminService/ReloadNode",
  "/cache.v1.InvalidationService/Subscribe",
  "/cache.v1.OriginService/Work",
  "/cache.v1.OriginService/Import",
]);
