// Queues requests until their shard has a serving primary.

import { after, earlier, type Instant } from "../base/time.js";
import { valueBytesOf, waitMsOf } from "../model/data-request.js";
import type { ShardId } from "../model/ids.js";
import { limits } from "../model/limits.js";
import { WaitQueue } from "../model/wait-queue.js";
import { isCancelled, type RequestContext } from "./request-context.js";

/** A node's waiting requests by shard. The key is `undefined` until the cluster has shards. */
export class Parking extends WaitQueue<RequestContext, ShardId | undefined> {
  constructor() {
    super(({ request }) => valueBytesOf(request));
  }

  /** Returns false if the queue is full. Long waits may use only half of it. */
  park(context: RequestContext, shard: ShardId | undefined, now: Instant): boolean {
    // A request that probes the primary is parked repeatedly, and keeps the wait that it was given.
    if (context.options.waitsForFailover === true && !context.wasParked && this.isHalfFull) {
      context.ownerDeadline = earlier(context.ownerDeadline, after(now, limits.ownerWaitMs));
    }
    context.wasParked = true;
    return this.add(context, shard);
  }

  /**
   * Removes and returns the requests whose deadline has passed or whose caller has given up.
   * @param awaitsFailover whether it is still worth waiting out a long lease for the shard
   */
  expired(now: Instant, awaitsFailover: (shard: ShardId | undefined) => boolean): RequestContext[] {
    return this.take((context, shard) => {
      if (context.ownerDeadline <= now || isCancelled(context.options)) return true;
      return waitsOutLongLease(context, now) && !awaitsFailover(shard);
    });
  }
}

/** Whether a Redis command is still waiting only because the lease is long. */
function waitsOutLongLease(context: RequestContext, now: Instant): boolean {
  const { request, options, startedAt, isLongRunning } = context;
  if (options.mayTakeLong !== true || isLongRunning || waitMsOf(request) > 0) return false;
  const isExtended = (options.ownerWaitMs ?? 0) > limits.longOwnerWaitMs;
  return isExtended && now >= after(startedAt, limits.longOwnerWaitMs);
}
