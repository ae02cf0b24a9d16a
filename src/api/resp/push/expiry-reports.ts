// Reports expired keys to the nodes that have a client with BCAST tracking. Replicas free expired
// keys by themselves, so the change feed has no record of them. Like keyspace notifications,
// reports are not retried.

import type { NodeId } from "../../../model/ids.js";

export type ExpiredKey = { readonly namespace: string; readonly key: Uint8Array };

export type ExpiryReportsOptions = {
  /** The nodes that want reports, which may include this one. */
  readonly recipients: ReadonlySet<NodeId>;
  readonly send: (to: readonly NodeId[], keys: readonly ExpiredKey[]) => void;
};

const batchBytesMax = 64 * 1024;
const keyOverheadBytes = 32;

export class ExpiryReports {
  readonly #options: ExpiryReportsOptions;
  #batch: ExpiredKey[] | undefined;
  #bytes = 0;

  constructor(options: ExpiryReportsOptions) {
    this.#options = options;
  }

  get isWanted(): boolean {
    return this.#options.recipients.size > 0;
  }

  /** Reports the key after this turn, so that no client is served in the middle of a change. */
  add(expired: ExpiredKey): void {
    if (!this.isWanted) return;
    if (this.#batch === undefined || this.#bytes > batchBytesMax) {
      const batch: ExpiredKey[] = [];
      this.#batch = batch;
      this.#bytes = 0;
      setImmediate(() => {
        this.#batch = undefined;
        this.#options.send([...this.#options.recipients], batch);
      });
    }
    this.#batch.push(expired);
    this.#bytes += keyOverheadBytes + expired.key.length;
  }
}
