// Decides which connections a client may list or kill. Tenants of a shared cluster must not see
// each other's connections and channels, while job queues need CLIENT LIST and PUBSUB to find their
// own workers.

import type { Client } from "./client.js";
import type { Viewer } from "./peers.js";

/** Returns undefined if the client may list every connection. */
export function viewerOf(client: Client): Viewer | undefined {
  if (client.may("operate")) return undefined;
  const all = client.services.databases.namespaces();
  const namespaces = all.filter((name) => client.may("read", name));
  return { user: client.caller?.name ?? "", namespaces };
}

/** Whether a connection is the viewer's own, or works in a database that the viewer may read. */
export function isVisible(connection: Client, viewer: Viewer | undefined): boolean {
  if (viewer === undefined || connection.caller?.name === viewer.user) return true;
  // Every connection starts in database 0, including those that have no role there.
  const { namespace } = connection;
  return viewer.namespaces.includes(namespace) && connection.may("read", namespace);
}

/** Whether a client may close or unblock a connection, or redirect invalidations to it. */
export function mayControl(client: Client, connection: Client): boolean {
  if (connection === client || client.may("operate")) return true;
  const user = client.caller?.name;
  return user !== undefined && connection.caller?.name === user;
}
