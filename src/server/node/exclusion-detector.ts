// Detects that this node is running but excluded from its cluster, by a firewall or a duplicate
// node id. Scrapes then fail, so that an alert on Prometheus's `up` catches it.

import { after, type Duration, distantPast, type Instant } from "../../base/time.js";
import type { NodeDriver } from "../../driver/node.js";
import type { NodeId } from "../../model/ids.js";

/**
 * How long the node must be excluded. A node that has served since startup may just be overloaded,
 * which its metrics would show.
 */
const timeoutMs = { atStartup: 3000 as Duration, afterServing: 15_000 as Duration };
/** How long a leader counts as present after the last contact. */
const leaderContactMs: Duration = 3000;

export class ExclusionDetector {
  readonly #node: NodeDriver;
  /** The last time at which this node did not appear to be excluded from the cluster. */
  #includedAt: Instant;
  /** When another node was last known to lead. */
  #leaderSeenAt = distantPast;
  /** Whether the node has had contact with any peer since startup, and has held a lease. */
  #hasContact = false;
  #hasServed = false;

  constructor(node: NodeDriver) {
    this.#node = node;
    this.#includedAt = this.#now();
    node.onTick((now) => this.#check(now));
  }

  get isExcluded(): boolean {
    const { atStartup, afterServing } = timeoutMs;
    return this.#now() >= after(this.#includedAt, this.#hasServed ? afterServing : atStartup);
  }

  #check(now: Instant): void {
    const isServing = this.#node.holdsLease();
    if (isServing) this.#hasServed = true;
    if (isServing || this.#node.leaving || !this.#hasOtherLeader(now)) this.#includedAt = now;
  }

  /**
   * Whether other nodes lead the cluster. If no leader is known, this may be the last node able to
   * report that, so its metrics are needed. Only a non-voter that has never reached a peer is
   * certain to have no information.
   */
  #hasOtherLeader(now: Instant): boolean {
    const { leader, self, waitsFor, voters, options, state } = this.#node;
    if (leader !== undefined) this.#hasContact = true;
    if (leader !== undefined && leader !== self) this.#leaderSeenAt = now;
    if (now < after(this.#leaderSeenAt, leaderContactMs)) return leader !== self;
    if (this.#hasContact || waitsFor !== undefined || voters.votes) return false;
    const { ports, firstAddresses } = options;
    const isReached = (id: NodeId): boolean =>
      id !== self && ports.transport.peerInfo(id) !== undefined;
    this.#hasContact = [...firstAddresses.keys(), ...state.nodes.keys()].some(isReached);
    return !this.#hasContact;
  }

  #now(): Instant {
    return this.#node.options.ports.clock.now();
  }
}
