// Checks that all endpoints lead to one cluster. A client uses whichever responds first, so a
// second cluster among them would otherwise go unnoticed.

import { CacheClient } from "../src/sdk/index.js";
import type { Context } from "./context.js";

/** A status request waits about as long for unresponsive nodes. */
const endpointTimeoutMs = 1500;

/** Describes the endpoints if they belong to several clusters. Unresponsive ones are left out. */
export async function mixedEndpoints(context: Context): Promise<string | undefined> {
  const { endpoints } = context.client;
  if (endpoints.length < 2) return undefined;
  const ids = await Promise.all(endpoints.map((address) => clusterAt(context, address)));
  const clusters = [...new Set(ids)].filter((id) => id !== "");
  if (clusters.length < 2) return undefined;
  const groups = clusters.map(
    (id) => `${endpoints.filter((_, at) => ids[at] === id).join(", ")} to ${id}`,
  );
  return `the endpoints belong to different clusters: ${groups.join(", and ")}`;
}

async function clusterAt({ clientOptions }: Context, address: string): Promise<string> {
  const timeoutMs = Math.min(endpointTimeoutMs, clientOptions.timeoutMs ?? endpointTimeoutMs);
  const options = { ...clientOptions, endpoints: [address], endpointsOnly: true, timeoutMs };
  await using client = new CacheClient(options);
  await client.start({ retry: false }).catch(() => undefined);
  return client.map.clusterId;
}
