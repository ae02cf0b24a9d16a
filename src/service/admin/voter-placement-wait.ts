// Delays a change of the home region (the one that hosts the primaries) until the Raft voters have
// been redistributed to suit it. Otherwise one failed link could make the cluster unavailable in
// the meantime (PROTOCOL §13).

import { after, earlier, type Instant } from "../../base/time.js";
import type { NodeDriver } from "../../driver/node.js";

/** The interval between requests to the leader, and the timeout of each. */
const pollMs = 50;
const requestMs = 1000;
/** The part of the caller's timeout reserved for the change itself. */
const reservedMs = 500;

type Wait = {
  readonly home: string;
  readonly until: Instant;
  readonly done: (blocker: string) => void;
  nextAt: Instant;
  isQuerying: boolean;
  blocker: string;
};

export class VoterPlacementWait {
  readonly #node: NodeDriver;
  readonly #waits = new Set<Wait>();

  constructor(node: NodeDriver) {
    this.#node = node;
    const isWaiting = () => this.#waits.size > 0;
    node.onTick((now) => this.#check(now), isWaiting);
    node.onStop(() => {
      for (const wait of this.#waits) this.#finish(wait, "this node is stopping");
    });
  }

  /**
   * Calls `done` once, with an empty string if the voters suit the new home, or else the unmet
   * requirement.
   */
  awaitPlacement(home: string, deadline: Instant, done: Wait["done"]): void {
    const now = this.#node.options.ports.clock.now();
    const until = after(deadline, -reservedMs);
    const wait = { home, until, done, nextAt: now, isQuerying: false, blocker: "" };
    this.#waits.add(wait);
    this.#check(now);
  }

  #check(now: Instant): void {
    for (const wait of this.#waits) {
      if (now >= wait.until)
        this.#finish(wait, wait.blocker || "the Raft leader is not responding");
      else if (!wait.isQuerying && now >= wait.nextAt) this.#query(wait, now);
    }
  }

  #query(wait: Wait, now: Instant): void {
    wait.isQuerying = true;
    wait.nextAt = after(now, pollMs);
    const deadline = earlier(wait.until, after(now, requestMs));
    this.#node.voters.home.request(wait.home, deadline, (blocker) => {
      wait.isQuerying = false;
      wait.blocker = blocker;
      if (blocker === "") this.#finish(wait, blocker);
    });
  }

  #finish(wait: Wait, blocker: string): void {
    if (this.#waits.delete(wait)) wait.done(blocker);
  }
}
