// Holds requests for an unknown namespace until this node has caught up with the Raft leader, since
// the namespace may just have been created through another node.

import { after, type Instant } from "../base/time.js";
import { limits } from "../model/limits.js";
import type { Clock } from "../ports/clock.js";
import type { AdminService } from "./admin/admin-service.js";
import { Parking } from "./parking.js";
import type { RequestContext } from "./request-context.js";

/** Continues a request once this node has everything that was committed before it. */
type Resume = (ongoing: RequestContext, confirmed: boolean) => void;

/** Requests that wait for this node to catch up. They share one question to the leader. */
export class NewNamespaces {
  readonly #clock: Clock;
  readonly #control: Pick<AdminService, "read">;
  readonly #resume: Resume;
  /** Requests from before the running question, and later ones. */
  #asked = new Parking();
  #next = new Parking();
  #isAsking = false;
  /** At most one question a tick, since a client may use a wrong name all the time. */
  #hasAsked = false;

  constructor(clock: Clock, control: Pick<AdminService, "read">, resume: Resume) {
    this.#clock = clock;
    this.#control = control;
    this.#resume = resume;
  }

  /** Whether a tick is needed soon. */
  get isWaiting(): boolean {
    return this.#hasAsked || this.#isAsking;
  }

  /** Continues a request later. Returns false when too many wait. */
  add(ongoing: RequestContext): boolean {
    if (!this.#next.add(ongoing, undefined)) return false;
    if (!this.#hasAsked) this.#ask();
    return true;
  }

  /** Ends requests that have waited too long, and asks again for new ones. */
  tick(now: Instant): void {
    this.#hasAsked = false;
    if (this.#asked.length + this.#next.length === 0) return;
    for (const parking of [this.#asked, this.#next]) {
      for (const ongoing of parking.expired(now)) this.#resume(ongoing, false);
    }
    if (this.#next.length > 0) this.#ask();
  }

  takeAll(): readonly RequestContext[] {
    return [this.#asked, this.#next].flatMap((parking) => parking.take());
  }

  #ask(): void {
    if (this.#isAsking) return;
    this.#isAsking = true;
    this.#hasAsked = true;
    [this.#asked, this.#next] = [this.#next, this.#asked];
    const deadline = after(this.#clock.now(), limits.ownerWaitMs);
    this.#control.read(deadline, (_state, { confirmed }) => {
      this.#isAsking = false;
      for (const ongoing of this.#asked.take()) this.#resume(ongoing, confirmed);
    });
  }
}
