// Detects quickly that this node's region is partitioned, when no polled node in another region
// responds (PROTOCOL §13). Lease expiry would show it only seconds later, while writes wait for an
// unreachable primary.

import { after, type Duration, type Instant } from "../base/time.js";
import type { ControlState } from "../core/control/state/control-state.js";
import type { NodeId } from "../model/ids.js";
import type { Logger } from "../ports/logger.js";

/** The minimum time without messages after which another region counts as unreachable. */
const unreachableMsMin = 600;
/** A tick delay of more than this many milliseconds is not counted against peers. */
const lateMsMin = 75;

export type RegionWatchOptions = {
  readonly self: NodeId;
  readonly state: () => ControlState;
  readonly voters: () => readonly NodeId[];
  readonly logger: Logger;
};

export class RegionWatch {
  readonly #options: RegionWatchOptions;
  /** The nodes in other regions that are polled regularly. */
  #polled: ReadonlySet<NodeId> = new Set();
  /** When each node was first polled since its last response; absent if it has responded since. */
  readonly #unansweredSince = new Map<NodeId, Instant>();
  /** Whether another region has ever responded: at first there may be no cluster yet. */
  #hasContact = false;
  #isCutOff = false;

  constructor(options: RegionWatchOptions) {
    this.#options = options;
  }

  /** Whether no other region responds, and this one has no majority of the voters. */
  get isCutOff(): boolean {
    return this.#isCutOff;
  }

  /**
   * The voters in other regions, which are also polled. While one responds, this node's region is
   * not partitioned, even if all primaries are unresponsive.
   */
  get remoteVoters(): readonly NodeId[] {
    const { settings } = this.#options.state();
    return settings.home === "" ? [] : this.#options.voters().filter((id) => this.isRemote(id));
  }

  /** Whether the node is in another region. */
  isRemote(node: NodeId): boolean {
    const { nodes } = this.#options.state();
    const [own, other] = [nodes.get(this.#options.self), nodes.get(node)];
    return own !== undefined && other !== undefined && own.region !== other.region;
  }

  /** Records that these nodes are being polled. */
  recordPolls(nodes: Iterable<NodeId>, now: Instant): void {
    this.#polled = new Set([...nodes].filter((node) => this.isRemote(node)));
    for (const node of this.#unansweredSince.keys())
      if (!this.#polled.has(node)) this.#unansweredSince.delete(node);
    for (const node of this.#polled)
      if (!this.#unansweredSince.has(node)) this.#unansweredSince.set(node, now);
  }

  /** Any message from a node proves that it is reachable. */
  recordContact(node: NodeId): void {
    if (this.#unansweredSince.size > 0 && this.#unansweredSince.delete(node))
      this.#hasContact = true;
  }

  /** @param lateMs how late this tick is */
  tick(now: Instant, lateMs: Duration): void {
    if (lateMs > lateMsMin) {
      // Responses may be waiting to be read.
      for (const [node, since] of this.#unansweredSince)
        this.#unansweredSince.set(node, after(since, lateMs));
    }
    const before = this.#isCutOff;
    // ⚑ silence-may-be-a-partition
    this.#isCutOff = this.#areOtherRegionsDown(now) && !this.#hasLocalMajority();
    if (this.#isCutOff === before) return;
    const { logger } = this.#options;
    if (before) logger.info("region partition healed");
    else logger.warn("region is partitioned from all others; rejecting writes");
  }

  #areOtherRegionsDown(now: Instant): boolean {
    if (!this.#hasContact || this.#options.state().settings.home === "") return false;
    if (this.#polled.size === 0 || this.#unansweredSince.size < this.#polled.size) return false;
    for (const since of this.#unansweredSince.values())
      if (now - since < unreachableMsMin) return false;
    return true;
  }

  #hasLocalMajority(): boolean {
    const { voters } = this.#options;
    return this.remoteVoters.length < voters().length / 2;
  }
}
