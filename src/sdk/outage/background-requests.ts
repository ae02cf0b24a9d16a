// The requests that a client sends by itself during an outage: probes, replays and, for a lazy
// client, attempts to connect. They do not count as calls of the application.

import { setTimeout as delay } from "node:timers/promises";
import { CacheError } from "../../model/cache-error.js";
import { type Operation, writeGenerated } from "../call/operation.js";
import { OperationRun } from "../call/operation-run.js";
import { backoffDelay, slowBackoff } from "../call/retry-policy.js";
import { isProbe, neverReplayed } from "../call-options.js";
import { bytes } from "../codec.js";
import { unconditionalStamp } from "../failover/cluster-marks.js";
import { keyBytes } from "../item-fields.js";
import { NamespaceClient } from "../namespace-client.js";
import type { NamespaceDeps } from "../namespace-deps.js";
import type { Outages, OutagesDeps } from "./outages.js";
import { everyNamespace } from "./replayer.js";

const probeOptions = { timeoutMs: 2000, [isProbe]: true };
/** No item has this version, and a stamped set reaches neither an origin nor a linked cluster. */
export const fenceOptions = {
  ifVersion: Number.MAX_SAFE_INTEGER,
  loadStamp: unconditionalStamp,
  timeoutMs: 2000,
  [neverReplayed]: true,
};
const warningsMax = 5;

export function backgroundRequests(
  deps: () => NamespaceDeps,
): Pick<OutagesDeps, "probe" | "send" | "fence" | "dropLocal"> {
  return {
    dropLocal(target, tags, confirmed) {
      const { router, near, hot, fallback, own } = deps();
      own?.recordAll(confirmed?.shards ?? []);
      if (target === everyNamespace) fallback.values.clear();
      for (const name of target === everyNamespace ? router.map.rules.keys() : [target]) {
        const cache = near?.namespace(name) ? near : hot?.namespace(name).hotCache;
        cache?.table.invalidate(cache.table.namespace(name), tags);
      }
    },
    probe({ namespace, key }) {
      // Only a primary serves this kind of read, and it loads nothing from an origin.
      const get = { namespace, key: keyBytes(key), acceptStale: true };
      const operation: Operation = {
        kind: "get",
        slot: deps().router.storedSlot(namespace, key),
        requestSeq: 0,
        anyReplica: false,
        write: (to, { tag, deadlineMs }) => writeGenerated(to, { tag, deadlineMs, get }),
        read: () => undefined,
      };
      return new Promise((resolve, reject) => {
        new OperationRun(deps(), operation, probeOptions, resolve, reject).begin();
      });
    },
    async fence(namespace, key, requestSeq) {
      // An earlier write that is still running holds the acknowledgement back.
      if (deps().identities.ackedUpTo < requestSeq) return false;
      // The shard logs the `acked_up_to` of a set even if its condition fails.
      const items = new NamespaceClient(namespace, bytes, deps());
      return items.set(key, new Uint8Array(), fenceOptions).then(
        () => true,
        // Repeating a refused request would block the key's reads for nothing.
        (error: CacheError) => !error.retryable,
      );
    },
    send(namespace, { keys, tags }, options) {
      // A namespace client also updates the near cache, and what replica reads have to see.
      const items = new NamespaceClient(namespace, bytes, deps());
      return keys.length > 0
        ? items.invalidateKeys(keys, options)
        : items.invalidateTags(tags, options);
    },
  };
}

/**
 * Calls `open` until it succeeds or the client is closed. Every new cause of a failure is a process
 * warning, since a wrong address or certificate looks like an outage to the application.
 */
export async function keepConnecting(outages: Outages, open: () => Promise<void>): Promise<void> {
  const warned = new Set<string>();
  const isClosed = (): boolean => outages.status === "closed";
  outages.awaitMap();
  for (let attempt = 1; !isClosed(); attempt++) {
    try {
      return await open();
    } catch (cause) {
      if (isClosed()) return;
      const error =
        cause instanceof CacheError ? cause : new CacheError("INTERNAL", String(cause), { cause });
      outages.awaitMap(error);
      // Failures that differ only in an address or a time have the same cause.
      const kind = error.message.replace(/\S*\d\S*/g, "");
      if (!warned.has(kind) && warned.size < warningsMax) {
        warned.add(kind);
        const text = `cannot connect to the cache, retrying in the background: ${error.code}`;
        process.emitWarning(`${text}: ${error.message}`, "HoldfastWarning");
      }
      // Nodes throttle addresses with many failed logins.
      const pauseMs = backoffDelay(attempt, slowBackoff) * (error.retryable ? 1 : 10);
      await delay(pauseMs, undefined, { ref: false });
    }
  }
}
