// The options shared by all requests of the admin client.

import type { AsOf } from "./admin-view.js";

/** Options of admin requests. */
export type AdminOptions = {
  /** Timeout in milliseconds, including retries. Default: the client's `timeoutMs`. */
  readonly timeoutMs?: number | undefined;
  /** Aborts the request. A change may or may not have been applied. */
  readonly signal?: AbortSignal | undefined;
  /**
   * For changes: an idempotency key, so that a repeated change has no second effect. Must be random
   * and unique. Default: a new random id.
   */
  readonly requestId?: string | undefined;
  /** For queries: receives the freshness of the response, if the node reports it. */
  readonly onAnswer?: ((asOf: AsOf) => void) | undefined;
};

/** Options of changes that support a dry run. */
export type ChangeOptions = AdminOptions & {
  /** Validates the change and responds as usual, but changes nothing. Default: false. */
  readonly dryRun?: boolean | undefined;
};

/** Options of changes that can lose data. */
export type LossOptions = AdminOptions & {
  /**
   * Allows the loss of unevictable items and unflushed writes. Otherwise such a change rejects with
   * LOSS_NOT_ACCEPTED, from cluster version 11 on. Default: false.
   */
  readonly acceptLoss?: boolean | undefined;
};
