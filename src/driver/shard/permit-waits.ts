// Lets a load give up its permit to query the backing database while it waits for nested loads, and
// queues its request to get the permit back (PROTOCOL §C5).

import type { Instant } from "../../base/time.js";
import type { Origin } from "../../core/control/origin/origin.js";
import type { LoadRequest } from "../../model/data-request.js";
import type { ShardCall } from "./shard-call.js";

export type PermitWait = {
  readonly request: LoadRequest;
  readonly call: ShardCall;
  readonly origin: Origin;
  readonly load: string;
  /** When to respond that there is no permit yet. */
  readonly until: Instant;
};

export type PermitOutcome = "granted" | "busy" | "demoted";

export class PermitWaits {
  readonly #waits = new Set<PermitWait>();
  readonly #respond: (wait: PermitWait, outcome: PermitOutcome) => void;

  constructor(respond: (wait: PermitWait, outcome: PermitOutcome) => void) {
    this.#respond = respond;
  }

  get isEmpty(): boolean {
    return this.#waits.size === 0;
  }

  add(wait: PermitWait): void {
    this.#waits.add(wait);
  }

  /** Responds to the waits that are over. A load that has ended meanwhile needs no permit. */
  settle(now: Instant): void {
    for (const wait of this.#waits) {
      if (!wait.origin.isResuming(wait.load)) this.#end(wait, "granted");
      else if (wait.until <= now) this.#end(wait, "busy");
    }
  }

  demote(): void {
    for (const wait of this.#waits) this.#end(wait, "demoted");
  }

  #end(wait: PermitWait, outcome: PermitOutcome): void {
    this.#waits.delete(wait);
    if (outcome !== "granted") wait.origin.pause(wait.load);
    this.#respond(wait, outcome);
  }
}
