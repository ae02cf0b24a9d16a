// A liveness probe for a node that holds long-waiting requests. The probe is an empty operation, to
// which every node responds immediately.

import type { FrameWriter } from "../../wire/frame-writer.js";
import type { AttemptFields } from "../../wire/request-frames.js";
import { Attempt, type AttemptOwner } from "./attempt.js";
import { type Operation, writeWhole } from "./operation.js";

const nothing: Operation = {
  kind: "get",
  slot: 0 as Operation["slot"],
  requestSeq: 0,
  anyCopy: false,
  write: (to: FrameWriter, { tag }: AttemptFields) => writeWhole(to, { tag }),
  read: () => undefined,
};

/** The presence check of one node. */
export class Presence implements AttemptOwner {
  readonly #address: string;
  readonly #patienceMs: number;
  #asked = false;
  #isDoubtful = false;
  readonly deadline = Number.POSITIVE_INFINITY;
  readonly over = false;

  /** @param patienceMs milliseconds without an answer after which the node is in doubt */
  constructor(address: string, patienceMs: number) {
    this.#address = address;
    this.#patienceMs = patienceMs;
  }

  /** Whether a check is unanswered. */
  get isAsked(): boolean {
    return this.#asked;
  }

  /** Whether the answer is overdue. */
  get isDoubtful(): boolean {
    return this.#isDoubtful;
  }

  /** Creates the check as an attempt to be sent now. */
  ask(now: number): Attempt {
    this.#asked = true;
    const route = { address: this.#address, epoch: 0, settled: true };
    return new Attempt(this, nothing, route, now, now + this.#patienceMs);
  }

  answered(): void {
    this.#asked = false;
    this.#isDoubtful = false;
  }

  /** A refusal is an answer. If the stream broke, all its attempts have failed as well. */
  failed(): void {
    this.answered();
  }

  overdue(): void {
    this.#isDoubtful = true;
  }

  isOvertaken(): boolean {
    return false;
  }

  expired(): void {}
}
