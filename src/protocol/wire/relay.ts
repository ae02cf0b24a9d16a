// Defines which gRPC methods one node may relay to another, and the header that names the target.
// Only one specific node can serve such a call, so a client that cannot reach it goes through
// another node. Data requests need no relay, since every node forwards them.

/** The header with the id of the node that a call is for. */
export const relayHeader = "holdfast-node";

export const relayedPaths: ReadonlySet<string> = new Set([
  "/cache.v1.AdminService/RaftStatus",
  "/cache.v1.AdminService/ReloadNode",
  "/cache.v1.InvalidationService/Subscribe",
  "/cache.v1.OriginService/Work",
  "/cache.v1.OriginService/Report",
  "/cache.v1.OriginService/Import",
]);
