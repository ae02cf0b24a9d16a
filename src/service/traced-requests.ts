// Logs requests with the application's trace id, to correlate slow or failed calls with node logs.

import { RateBucket } from "../base/rate-bucket.js";
import type { Instant } from "../base/time.js";
import type { CacheError } from "../model/cache-error.js";
import { type TraceContext, traceFields } from "../model/trace-context.js";
import type { Clock } from "../ports/clock.js";
import type { LogFields, Logger } from "../ports/logger.js";

/** Requests that take at least this long are logged at the default level. */
const slowMs = 100;
/** Limits info-level lines, so that an outage does not flood the log. */
const linesPerSecond = 20;

/** A completed traced request. */
export type TracedRequest = {
  readonly trace: TraceContext;
  readonly startedAt: Instant;
  /** Undefined on success. */
  readonly error: CacheError | undefined;
  /** Describes the request. */
  readonly requestFields: LogFields;
};

export class TracedRequests {
  readonly #logger: Logger;
  readonly #clock: Clock;
  readonly #lines = new RateBucket();

  constructor(logger: Logger, clock: Clock) {
    this.#logger = logger;
    this.#clock = clock;
    this.#lines.setRate(linesPerSecond, linesPerSecond, clock.now());
  }

  /** Logs a request: at level info if it was slow or has failed, otherwise at level debug. */
  log({ trace, startedAt, error, requestFields }: TracedRequest): void {
    const now = this.#clock.now();
    const tookMs = Math.round((now - startedAt) * 1000) / 1000;
    const fields = { ...traceFields(trace), ...requestFields, tookMs, error: error?.code };
    const isNotable = error !== undefined || tookMs >= slowMs;
    if (isNotable && this.#lines.available(now) > 0) {
      this.#lines.take(now);
      this.#logger.info("traced request", fields);
    } else this.#logger.debug("traced request", fields);
  }
}
