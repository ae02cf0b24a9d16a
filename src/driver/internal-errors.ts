// The rule for failed assertions and other unexpected exceptions, which all listeners share.
//
// One that interrupts the logging, application or replication of a record stops the node: its
// data may differ from its replicas'. Parsing and evaluation change nothing, so an exception there
// fails only its request. Otherwise a client that retries could stop one node after another.

import { ApplyError } from "../base/assert.js";
import { distantPast, type Instant } from "../base/time.js";
import { CacheError } from "../model/cache-error.js";
import type { Clock } from "../ports/clock.js";
import type { Logger } from "../ports/logger.js";
import type { Metrics } from "../ports/metrics.js";

export const internalErrorMessage = "a request failed with an internal error";
/** A client can repeat a failing request faster than a disk can take its stack traces. */
const linesPerSecondMax = 10;

type Ports = { readonly clock: Clock; readonly logger: Logger; readonly metrics: Metrics };

export type ErrorReporter = Pick<InternalErrors, "report">;

export class InternalErrors {
  readonly #ports: Ports;
  readonly #stopNode: (reason: string) => void;
  #hasStopped = false;
  #secondStart: Instant = distantPast;
  #lines = 0;

  constructor(ports: Ports, stopNode: (reason: string) => void) {
    this.#ports = ports;
    this.#stopNode = stopNode;
  }

  /**
   * Handles an exception that a request has caused, and returns the error for its client.
   * @param operation names the request in the log, without its arguments
   */
  report(error: unknown, operation: string): CacheError {
    if (error instanceof CacheError) return error;
    const reason = error instanceof Error ? (error.stack ?? error.message) : String(error);
    if (error instanceof ApplyError) {
      const isFirst = !this.#hasStopped;
      this.#hasStopped = true;
      if (isFirst) this.#stopNode(reason);
      return new CacheError("INDETERMINATE", "the node has stopped after an internal error");
    }
    const { clock, logger, metrics } = this.#ports;
    metrics.count("holdfast_internal_errors_total");
    const now = clock.now();
    if (now - this.#secondStart >= 1000) [this.#secondStart, this.#lines] = [now, 0];
    if (this.#lines++ < linesPerSecondMax)
      logger.error(internalErrorMessage, { operation, reason });
    return new CacheError("INTERNAL", "internal error; see the node's log for details");
  }
}
