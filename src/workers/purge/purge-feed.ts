// Turns the cluster's invalidation events into tags to purge. It subscribes as a near cache does,
// but acknowledges an invalidation only after the CDNs and proxies have purged it.

import type { NearShard } from "../../protocol/near/near-shard.js";
import type { NearUpdate } from "../../protocol/near/near-table.js";
import type { SavedPositions } from "../../protocol/near/shard-positions.js";
import { type FeedSource, InvalidationFeed } from "../../sdk/near/invalidation-feed.js";
import { queriesNamespace } from "../../sdk/query-contract.js";

export type PurgeFeedDeps = {
  readonly source: FeedSource;
  /** The name that operators see. */
  readonly name: string;
  /** The names of its jobs, which are those of the CDNs and proxies. */
  readonly jobs: readonly string[];
  /** Empty means all. */
  readonly namespaces: readonly string[];
  /** The positions saved by the previous process. */
  readonly positions: SavedPositions;
  readonly purgeTags: (tags: readonly string[]) => void;
  readonly purgeAll: (reason: string) => void;
  /** Resolves when every purge requested so far is complete. */
  readonly flushed: () => Promise<unknown>;
};

export function purgeFeed(deps: PurgeFeedDeps): InvalidationFeed {
  const { source, name: clientId, namespaces, positions, purgeAll, purgeTags, flushed } = deps;
  // Every database change invalidates cached queries. No page has their tags, and a slow target
  // must not delay them.
  const ignored = namespaces.includes(queriesNamespace) ? [] : [queriesNamespace];
  const apply = (shard: NearShard, update: NearUpdate): void => {
    if (update.gap && shard.epoch !== 0) purgeAll(`invalidations of shard ${shard.id} were missed`);
    const tags: string[] = [];
    for (const event of update.events) {
      if (event.kind === "lost") {
        // After an outage, any value may be stale. A failover's few lost writes need no full purge.
        if (event.after === 0) purgeAll("the database may have changed while the cluster was down");
      } else if (!ignored.includes(event.namespace)) {
        if (event.kind === "tag") tags.push(event.tag);
        if (event.kind === "namespace") purgeAll(`namespace ${event.namespace} was invalidated`);
      }
    }
    if (tags.length > 0) purgeTags(tags);
  };
  const flags = { unawaited: ignored, neverLapses: true, ignoresKeys: true };
  return new InvalidationFeed({
    source,
    initialRequest: { clientId, namespaces: [...namespaces], purges: [...deps.jobs], ...flags },
    positions,
    apply,
    flushed,
    replaced: () => purgeAll("the cluster was replaced"),
  });
}
