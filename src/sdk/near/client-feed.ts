// Connects invalidation-feed.ts, with which workers subscribe to a cluster's invalidations, to a
// real client: its gRPC streams, shard map updates and a timer.

import type { CacheClient } from "../cache-client.js";
import type { FeedSource, InvalidationFeed } from "./invalidation-feed.js";
import { nearTickMs } from "./near-cache.js";
import { subscribe } from "./near-connection.js";

export type FeedClient = Pick<CacheClient, "map" | "on" | "dial">;

/** Each stream has a connection of its own, so a stalled consumer delays no other request. */
export function feedSourceOf(
  cache: FeedClient,
  onError: (address: string, error: unknown) => void,
): FeedSource {
  return {
    map: () => cache.map,
    now: () => performance.now(),
    connect(address, { message, ended }) {
      const client = cache.dial(address);
      let isOpen = true;
      const close = (): void => {
        isOpen = false;
        connection.close();
        client.close();
      };
      const connection = subscribe(client, message, (error) => {
        if (!isOpen) return;
        close();
        if (error !== undefined) onError(address, error);
        ended();
      });
      return { send: connection.send, close };
    },
  };
}

/** Starts the feed. Returns a function that closes it. */
export function runFeed(
  cache: FeedClient,
  feed: Pick<InvalidationFeed, "reconcile" | "tick" | "close">,
): () => void {
  const stopListening = cache.on("topology", () => feed.reconcile());
  const timer = setInterval(() => feed.tick(), nearTickMs);
  feed.reconcile();
  return () => {
    clearInterval(timer);
    stopListening();
    feed.close();
  };
}
