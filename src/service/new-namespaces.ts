// Holds requests for an unknown namespace until this node has caught up with the Raft leader, since
// the namespace may just have been created through another node.

import { after, type Instant } from "../base/time.js";
import { limits } from "../model/limits.js";
import type { Clock } from "../ports/clock.js";
import type { AdminService } from "./admin/admin-service.js";
import { Parking } from "./parking.js";
import type { RequestContext } from "./request-context.js";

/** Resumes a request once this node has applied everything committed before it. */
type Resume = (context: RequestContext, confirmed: boolean) => void;

/** Requests that wait for this node to catch up. They share one query to the leader. */
export class NewNamespaces {
  readonly #clock: Clock;
  readonly #control: Pick<AdminService, "read">;
  readonly #resume: Resume;
  /** The requests covered by the in-flight query, and those that need the next one. */
  #current = new Parking();
  #next = new Parking();
  #isQuerying = false;
  /** At most one query per tick, since a client may keep using a wrong name. */
  #queriedThisTick = false;

  constructor(clock: Clock, control: Pick<AdminService, "read">, resume: Resume) {
    this.#clock = clock;
    this.#control = control;
    this.#resume = resume;
  }

  /** Whether a tick is needed soon. */
  get isWaiting(): boolean {
    return this.#queriedThisTick || this.#isQuerying;
  }

  /** Queues a request. Returns false if the queue is full. */
  add(context: RequestContext): boolean {
    if (!this.#next.add(context, undefined)) return false;
    if (!this.#queriedThisTick) this.#query();
    return true;
  }

  /** Fails requests that have timed out, and starts a new lookup for recent ones. */
  tick(now: Instant): void {
    this.#queriedThisTick = false;
    if (this.#current.length + this.#next.length === 0) return;
    for (const parking of [this.#current, this.#next]) {
      for (const context of parking.expired(now, () => true)) this.#resume(context, false);
    }
    if (this.#next.length > 0) this.#query();
  }

  takeAll(): readonly RequestContext[] {
    return [this.#current, this.#next].flatMap((parking) => parking.take());
  }

  #query(): void {
    if (this.#isQuerying) return;
    this.#isQuerying = true;
    this.#queriedThisTick = true;
    [this.#current, this.#next] = [this.#next, this.#current];
    const deadline = after(this.#clock.now(), limits.ownerWaitMs);
    this.#control.read(deadline, (_state, { confirmed }) => {
      this.#isQuerying = false;
      for (const context of this.#current.take()) this.#resume(context, confirmed);
    });
  }
}
