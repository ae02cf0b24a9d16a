// The cache as the clients of one door see it, with every request counted and timed: from when the
// node has read the request until its answer is ready. Hot path: bench:sdk.

import type { Respond } from "../../driver/shard-call.js";
import type { ReadSink } from "../../driver/shard-driver.js";
import type { DataRequest, SetRequest } from "../../model/data-request.js";
import type { Clock } from "../../ports/clock.js";
import type { ClientCache } from "../client-cache.js";
import type { InvalidationService } from "../invalidation/invalidation.js";
import type { ExecuteOptions } from "../ongoing.js";
import type { DoorMeter } from "./request-meter.js";

/** One of so many requests that are answered at once is timed. The others count as equally fast. */
const requestsPerLook = 16;

export class MeteredCache implements ClientCache {
  readonly #cache: ClientCache;
  readonly #clock: Clock;
  readonly #door: DoorMeter;
  #readsUntilLook = 0;
  #setsUntilLook = 0;

  constructor(cache: ClientCache, door: DoorMeter, clock: Clock) {
    this.#cache = cache;
    this.#door = door;
    this.#clock = clock;
  }

  execute(request: DataRequest, options: ExecuteOptions, respond: Respond): void {
    const begun = this.#clock.now();
    const { kind, namespace } = request;
    this.#cache.execute(request, options, (executed) => {
      const code = executed.ok ? undefined : executed.error.code;
      this.#door.of(kind, namespace).add(this.#clock.now() - begun, code);
      respond(executed);
    });
  }

  readInto(
    sink: ReadSink,
    namespace: string,
    key: Uint8Array,
    epoch: number,
    mayLoad = false,
  ): boolean {
    const row = this.#door.of(mayLoad ? "load" : "get", namespace);
    if (this.#readsUntilLook > 0 && row.isTimed) {
      if (!this.#cache.readInto(sink, namespace, key, epoch, mayLoad)) return false;
      this.#readsUntilLook--;
      row.addAlike();
      return true;
    }
    const begun = this.#clock.now();
    if (!this.#cache.readInto(sink, namespace, key, epoch, mayLoad)) return false;
    this.#readsUntilLook = requestsPerLook - 1;
    row.addQuick(this.#clock.now() - begun);
    return true;
  }

  setNow(request: SetRequest, epoch: number): ReturnType<ClientCache["setNow"]> {
    const row = this.#door.of("set", request.namespace);
    const isLook = this.#setsUntilLook <= 0 || !row.isTimed;
    const begun = isLook ? this.#clock.now() : 0;
    const done = this.#cache.setNow(request, epoch);
    // With an error, the caller goes on with `execute`.
    if (done?.ok !== true) return done;
    if (isLook) {
      this.#setsUntilLook = requestsPerLook - 1;
      row.addQuick(this.#clock.now() - begun);
    } else {
      this.#setsUntilLook--;
      row.addAlike();
    }
    return done;
  }
}

type Invalidations = Pick<InvalidationService, "invalidate" | "receipts" | "subscriptions">;

/** The same for invalidations. They concern many shards, so they take a way of their own. */
export function meteredInvalidations(
  inner: Invalidations,
  door: DoorMeter,
  clock: Clock,
): Invalidations {
  const { receipts, subscriptions } = inner;
  return {
    receipts,
    subscriptions,
    invalidate: (invalidation, respond) => {
      const begun = clock.now();
      inner.invalidate(invalidation, (result) => {
        const isPartial = result.ok && !result.receipt.complete;
        const code = result.ok ? (isPartial ? "INDETERMINATE" : undefined) : result.error.code;
        door.of("invalidate", invalidation.namespace).add(clock.now() - begun, code);
        respond(result);
      });
    },
  };
}
