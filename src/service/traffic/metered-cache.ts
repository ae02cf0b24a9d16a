// The cache layer that counts and times one listener's requests, from parsing to the completed
// response. Hot path: `npm run bench -- sdk`.

import type { Respond } from "../../driver/shard/shard-call.js";
import type { DataRequest } from "../../model/data-request.js";
import type { Clock } from "../../ports/clock.js";
import type { ClientCache } from "../client-cache.js";
import type { InvalidationService } from "../invalidation/invalidation.js";
import type { ExecuteOptions } from "../request-context.js";
import type { ListenerMeter } from "./request-meter.js";

export class MeteredCache implements ClientCache {
  readonly #cache: ClientCache;
  readonly #clock: Clock;
  readonly #meter: ListenerMeter;

  constructor(cache: ClientCache, meter: ListenerMeter, clock: Clock) {
    this.#cache = cache;
    this.#meter = meter;
    this.#clock = clock;
  }

  execute(request: DataRequest, options: ExecuteOptions, respond: Respond): void {
    const startedAt = this.#clock.now();
    const { kind, namespace } = request;
    this.#cache.execute(request, options, (executed) => {
      const code = executed.ok ? undefined : executed.error.code;
      const ms = this.#clock.now() - startedAt;
      this.#meter.rowFor(kind, namespace).add(ms, code);
      options.sender?.onComplete?.(request, executed, ms);
      respond(executed);
    });
  }
}

type Invalidations = Pick<
  InvalidationService,
  "invalidate" | "receipts" | "subscriptions" | "polls"
>;

/** Meters invalidations, which span many shards and so take a separate path. */
export function meteredInvalidations(
  inner: Invalidations,
  meter: ListenerMeter,
  clock: Clock,
): Invalidations {
  const { receipts, subscriptions, polls } = inner;
  return {
    receipts,
    subscriptions,
    polls,
    invalidate: (invalidation, respond) => {
      const startedAt = clock.now();
      inner.invalidate(invalidation, (result) => {
        const isPartial = result.ok && !result.receipt.complete;
        const code = result.ok ? (isPartial ? "INDETERMINATE" : undefined) : result.error.code;
        for (const namespace of invalidation.namespaces ?? [invalidation.namespace])
          meter.rowFor("invalidate", namespace).add(clock.now() - startedAt, code);
        respond(result);
      });
    },
  };
}
