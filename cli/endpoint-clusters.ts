// Checks that all endpoints lead to one cluster. A client uses whichever responds first, so a
// second cluster among them would otherwise go unnoticed.

import { CacheClient, type ClusterStatus } from "../src/sdk/index.js";
import type { Context } from "./context.js";

/** A status request waits about as long for unresponsive nodes. */
const endpointTimeoutMs = 1500;

/** What an endpoint's shard map says. `members` lists the nodes with their addresses. */
type View = { readonly endpoint: string; readonly id: string; readonly members: string };

/** Describes the endpoints if they belong to several clusters. Unresponsive ones are left out. */
export async function mixedEndpoints(context: Context): Promise<string | undefined> {
  const { endpoints } = context.client;
  if (endpoints.length < 2) return undefined;
  const all = await Promise.all(endpoints.map((endpoint) => viewAt(context, endpoint)));
  const views = all.filter(({ id }) => id !== "");
  const clusters = groupsOf(views, "id");
  if (clusters.length < 2) return await clonedClusters(context, groupsOf(views, "members"));
  const groups = clusters.map((group) => `${endpointsText(group)} to ${group[0]?.id}`);
  return `the endpoints belong to different clusters: ${groups.join(", and ")}`;
}

/**
 * Copies of the data directories form a cluster with the same ID. A map may merely be outdated, so
 * the evidence is two quorums without a common node, which one cluster cannot have.
 */
async function clonedClusters(
  context: Context,
  groups: readonly (readonly View[])[],
): Promise<string | undefined> {
  if (groups.length < 2) return undefined;
  const quorums = await Promise.all(groups.map((group) => quorumAt(context, group)));
  const confirmed = quorums.filter((addresses) => addresses.length > 0);
  const [first = []] = confirmed;
  const other = confirmed.find((addresses) => addresses.every((one) => !first.includes(one)));
  if (other === undefined) return undefined;
  return (
    `the endpoints belong to two clusters with the same ID, at ${first.join(", ")} and at ` +
    `${other.join(", ")}: one runs on copies of the data directories, so stop it`
  );
}

function groupsOf(views: readonly View[], field: "id" | "members"): View[][] {
  const values = [...new Set(views.map((view) => view[field]))];
  return values.map((value) => views.filter((view) => view[field] === value));
}

function endpointsText(group: readonly View[]): string {
  return group.map(({ endpoint }) => endpoint).join(", ");
}

async function viewAt(context: Context, endpoint: string): Promise<View> {
  await using client = clientOf(context, endpoint, endpointTimeoutMs);
  await client.start({ retry: false }).catch(() => undefined);
  const { clusterId, nodes } = client.map;
  const members = Array.from(nodes, ([id, { address }]) => `${id}@${address}`);
  return { endpoint, id: clusterId, members: members.sort().join() };
}

/** The addresses of the nodes that respond to this group, if a quorum confirms its state. */
async function quorumAt(context: Context, [view]: readonly View[]): Promise<string[]> {
  if (view === undefined) return [];
  await using client = clientOf(context, view.endpoint, 2 * endpointTimeoutMs);
  const status: ClusterStatus | undefined = await client.admin.status().catch(() => undefined);
  if (status?.asOf.confirmed !== true) return [];
  return status.nodes.flatMap(({ pid, address }) => (pid === null ? [] : address));
}

function clientOf({ clientOptions }: Context, endpoint: string, limitMs: number): CacheClient {
  const timeoutMs = Math.min(limitMs, clientOptions.timeoutMs ?? limitMs);
  return new CacheClient({
    ...clientOptions,
    endpoints: [endpoint],
    endpointsOnly: true,
    timeoutMs,
  });
}
