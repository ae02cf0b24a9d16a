// Creates the data structure that ranks a namespace's items for eviction, according to its policy.

import { unreachable } from "../../../base/assert.js";
import type { EvictionPolicy } from "../../../model/namespace-config.js";
import type { PolicyOrder } from "./eviction-order.js";
import { FreshOrder } from "./fresh-order.js";
import type { ItemAccess } from "./item-access.js";
import { LfuOrder } from "./lfu-order.js";
import { LruAlgorithm } from "./lru.js";
import { S3FifoAlgorithm } from "./s3fifo.js";
import { SegmentedOrder } from "./segmented-order.js";
import { TinyLfuAlgorithm } from "./tinylfu.js";
import { persistentMark, VolatileOrder } from "./volatile-order.js";
import { WindowClimber } from "./window-climber.js";

/**
 * Creates an empty order. `none` also uses LRU order, to find dead items, and for a later change of
 * policy.
 */
export function createOrder(policy: EvictionPolicy, items: ItemAccess): PolicyOrder {
  switch (policy) {
    case "lru":
    case "none":
      return new SegmentedOrder(items, { ghosts: false, sketch: false }, ({ segments }) => {
        return new LruAlgorithm(segments);
      });
    case "lfu":
      return new LfuOrder(items);
    case "tinylfu":
      return new SegmentedOrder(items, { ghosts: false, sketch: true }, ({ segments, sketch }) => {
        return new TinyLfuAlgorithm(segments, sketch, { window: new WindowClimber() });
      });
    case "s3fifo":
      return new SegmentedOrder(items, { ghosts: true, sketch: false }, ({ segments, ghosts }) => {
        return new S3FifoAlgorithm(segments, ghosts);
      });
    case "adaptive":
      return new FreshOrder(items);
    case "volatile-lru":
      return new VolatileOrder(items, createOrder("lru", items));
    case "volatile-lfu":
      return new VolatileOrder(items, new LfuOrder(items, persistentMark));
    default:
      return unreachable(policy);
  }
}
