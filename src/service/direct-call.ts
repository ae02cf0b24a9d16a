// Starts a request on a local primary without routing state, which most requests never need. If
// it does not succeed at once, the cache service takes over the running attempt, so waiting,
// retries and errors are handled in one place. Hot path: bench:mix.

import type { Instant } from "../base/time.js";
import type { Executed, Respond, ShardCall } from "../driver/shard/shard-call.js";
import type { DataReply, DataRequest } from "../model/data-request.js";
import type { DataNode } from "./data-node.js";
import { shardOf } from "./request-shard.js";

export class DirectCall implements ShardCall {
  readonly now: Instant;
  readonly deadline: Instant;
  readonly longDeadline: Instant | undefined;
  #executed: Executed | undefined = undefined;
  #listener: Respond | undefined = undefined;

  constructor(now: Instant, deadline: Instant, longDeadline?: Instant) {
    this.now = now;
    this.deadline = deadline;
    this.longDeadline = longDeadline;
  }

  /** Undefined means that it has failed, or is still running. */
  get reply(): DataReply | undefined {
    return this.#executed?.ok === true ? this.#executed.reply : undefined;
  }

  readonly respond: Respond = (executed) => {
    this.#executed = executed;
    this.#listener?.(executed);
  };

  /**
   * Returns false if nothing has happened, and the request has to be routed.
   * @param epoch the epoch that the caller routed by, or 0
   */
  start(
    node: Pick<DataNode, "map" | "self" | "shard">,
    request: DataRequest,
    epoch: number,
  ): boolean {
    if (!isIndependent(request)) return false;
    const shard = shardOf(node.map(), request);
    if (shard?.primary?.node !== node.self || (epoch !== 0 && epoch !== shard.epoch)) return false;
    return node.shard(shard.id)?.execute(request, this) === true;
  }

  /** Calls the listener once, with the result. */
  listen(listener: Respond): void {
    if (this.#executed === undefined) this.#listener = listener;
    else listener(this.#executed);
  }
}

/**
 * Whether the shard can run the request without tracking its caller, for example for disconnects.
 */
function isIndependent(request: DataRequest): boolean {
  if (request.kind === "step") return !request.waitMs;
  return request.kind === "get" ? !request.seen?.length : request.kind !== "load";
}
