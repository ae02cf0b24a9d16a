// A liveness probe for a node that holds long-waiting requests. The probe is an empty operation, to
// which every node responds immediately.

import type { FrameWriter } from "../../protocol/wire/frame-writer.js";
import type { AttemptFields } from "../../protocol/wire/request-frames.js";
import { Attempt, type AttemptOwner } from "./attempt.js";
import { type Operation, writeGenerated } from "./operation.js";

const emptyOperation: Operation = {
  kind: "get",
  slot: 0 as Operation["slot"],
  requestSeq: 0,
  anyReplica: false,
  write: (to: FrameWriter, { tag }: AttemptFields) => writeGenerated(to, { tag }),
  read: () => undefined,
};

export class LivenessProbe implements AttemptOwner {
  readonly #address: string;
  readonly #timeoutMs: number;
  #requested = false;
  #isSuspect = false;
  readonly deadline = Number.POSITIVE_INFINITY;
  readonly isDone = false;

  /** @param timeoutMs milliseconds without a response after which the node is suspect */
  constructor(address: string, timeoutMs: number) {
    this.#address = address;
    this.#timeoutMs = timeoutMs;
  }

  /** Whether a probe is in flight. */
  get isPending(): boolean {
    return this.#requested;
  }

  /** Whether the response is overdue. */
  get isSuspect(): boolean {
    return this.#isSuspect;
  }

  /** Creates the probe attempt, which the caller must send immediately. */
  createAttempt(now: number): Attempt {
    this.#requested = true;
    const route = { address: this.#address, epoch: 0, settled: true };
    return new Attempt(this, emptyOperation, route, now, now + this.#timeoutMs);
  }

  onResponse(): void {
    this.#requested = false;
    this.#isSuspect = false;
  }

  /**
   * An error response also proves liveness. If the stream broke, all its attempts have failed as
   * well.
   */
  onFailure(): void {
    this.onResponse();
  }

  onOverdue(): void {
    this.#isSuspect = true;
  }

  isRouteStale(): boolean {
    return false;
  }

  onDeadline(): void {}
}
