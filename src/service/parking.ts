// Queues requests until their shard has a serving primary.

import type { Instant } from "../base/time.js";
import { valueBytesOf } from "../model/data-request.js";
import type { ShardId } from "../model/ids.js";
import { WaitQueue } from "../model/wait-queue.js";
import type { RequestContext } from "./request-context.js";

/** A node's waiting requests by shard. The key is `undefined` until the cluster has shards. */
export class Parking extends WaitQueue<RequestContext, ShardId | undefined> {
  constructor() {
    super(({ request }) => valueBytesOf(request));
  }

  /** Removes and returns the requests whose deadline has passed. */
  expired(now: Instant): RequestContext[] {
    return this.take(({ ownerDeadline }) => ownerDeadline <= now);
  }
}
