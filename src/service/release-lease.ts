// Releases an unused load lease (the right to load a missing key), so that the next caller gets it
// immediately.

import { after } from "../base/time.js";
import { unusedLoad } from "../driver/shard/shard-loads.js";
import type { FillRequest } from "../model/data-request.js";
import { limits } from "../model/limits.js";
import type { Clock } from "../ports/clock.js";
import type { ExecuteOptions } from "./request-context.js";

/** A load lease, and the key that it is for. */
export type HeldLease = Pick<FillRequest, "namespace" | "key" | "lease">;

type Executor = { execute(request: FillRequest, options: ExecuteOptions, done: () => void): void };

/** Does not wait for the response: if the release fails, the lease expires. */
export function releaseLease(cache: Executor, clock: Clock, lease: HeldLease): void {
  const deadline = after(clock.now(), limits.defaultDeadlineMs);
  cache.execute(unusedLoad(lease), { deadline, mayForward: true, epoch: 0 }, () => undefined);
}
