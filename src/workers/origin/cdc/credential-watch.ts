// Notices that the cache rejects a CDC worker's credentials. Such a worker must not hold the
// replication slot: it can invalidate nothing, and keeps a worker with a valid token waiting.

import { setTimeout as delay } from "node:timers/promises";
import { isAccessError } from "../../../sdk/access-errors.js";
import type { CacheClient } from "../../../sdk/cache-client.js";

export type CredentialWatchDeps = {
  readonly admin: Pick<CacheClient["admin"], "namespaceNames">;
  /** The namespaces that the worker invalidates. */
  readonly namespaces: readonly string[];
  /** Whether the nodes refuse the worker's reports. */
  readonly isDenied: () => boolean;
};

const pollMs = 500;
/** For how long after a denied request the credentials are checked. */
const suspicionMs = 5000;
/** Consecutive checks that must fail, so that a rotated token file costs no takeover. */
const failedChecksMin = 3;

export class CredentialWatch {
  readonly #deps: CredentialWatchDeps;
  #suspectUntil = 0;

  constructor(deps: CredentialWatchDeps) {
    this.#deps = deps;
  }

  /** Call this with the error of every failed invalidation. */
  recordFailure(error: unknown): void {
    if (isAccessError(error)) this.#suspectUntil = performance.now() + suspicionMs;
  }

  /** Resolves with true once the credentials are rejected, or with false if the signal ends it. */
  async untilRejected(signal: AbortSignal): Promise<boolean> {
    for (let failed = 0; failed < failedChecksMin && !signal.aborted; ) {
      await delay(pollMs, undefined, { signal }).catch(() => undefined);
      failed = (await this.isRejected(signal)) ? failed + 1 : 0;
    }
    return !signal.aborted;
  }

  /** Resolves once the credentials are not known to be rejected, or the signal is aborted. */
  async untilAccepted(signal: AbortSignal): Promise<void> {
    do await delay(pollMs, undefined, { signal }).catch(() => undefined);
    while (await this.isRejected(signal));
  }

  /** A worker that may still invalidate one namespace is of more use with the slot than without. */
  async isRejected(signal: AbortSignal): Promise<boolean> {
    const { admin, namespaces, isDenied } = this.#deps;
    if (signal.aborted || !(isDenied() || performance.now() < this.#suspectUntil)) return false;
    const isRejected = await admin
      .namespaceNames({ signal })
      .then(
        ({ names, unwritable }) =>
          !namespaces.some((name) => names.includes(name) && !unwritable.includes(name)),
        isAccessError,
      );
    if (isRejected) this.#suspectUntil = performance.now() + suspicionMs;
    return isRejected;
  }
}
