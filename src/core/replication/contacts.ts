// Tracks whether each peer node still responds, for all primaries of this process. While shards are
// idle, one replica's heartbeat covers all replicas on the same node.

import { type Duration, type Instant, isSameInterval } from "../../base/time.js";
import type { Incarnation, NodeId } from "../../model/ids.js";
import type { Member } from "../../model/shard-map.js";

/** The interval of the single heartbeat that covers all of a process's idle replicas. */
export const contactMs: Duration = 1000;
/** Every idle replica gets a heartbeat of its own after this many milliseconds, for its clock. */
const individualMs: Duration = 5000;

type Contact = {
  readonly incarnation: Incarnation;
  requestedAt: Instant;
  /** When the oldest outstanding request was sent; undefined if there is none. */
  unansweredSince: Instant | undefined;
};

export class Contacts {
  readonly #contacts = new Map<NodeId, Contact>();
  /** See `PeerTransport.hasRecentTraffic`. */
  readonly hasRecentTraffic: (node: NodeId, withinMs: Duration) => boolean;

  constructor(hasRecentTraffic: Contacts["hasRecentTraffic"] = () => false) {
    this.hasRecentTraffic = hasRecentTraffic;
  }

  /** Records a sent message that expects a response. */
  recordRequest({ node, incarnation }: Member, now: Instant): void {
    const contact = this.#find(node, incarnation);
    if (contact === undefined) {
      this.#contacts.set(node, { incarnation, requestedAt: now, unansweredSince: now });
      return;
    }
    contact.requestedAt = now;
    contact.unansweredSince ??= now;
  }

  /** Records a response from any of the process's replicas. */
  recordContact({ node, incarnation }: Member): void {
    const contact = this.#find(node, incarnation);
    if (contact !== undefined) contact.unansweredSince = undefined;
  }

  /** Forgets a removed node and its outstanding responses. */
  forget(node: NodeId): void {
    this.#contacts.delete(node);
  }

  /**
   * Whether a replica to which nothing was sent since `sentAt` may skip its heartbeat: others on
   * its node responded recently.
   */
  maySkipHeartbeat(
    { node, incarnation }: Member,
    sentAt: Instant,
    now: Instant,
    intervalMs: Duration,
  ): boolean {
    const contact = this.#find(node, incarnation);
    if (contact === undefined) return false;
    const { requestedAt, unansweredSince } = contact;
    // If the node is unresponsive, each replica needs its own heartbeat.
    if (unansweredSince !== undefined && now - unansweredSince > intervalMs) return false;
    // Replicas that are due share the heartbeat being sent now.
    if (requestedAt === now) return now - sentAt < individualMs;
    // If a busy shard shares the node, there may be no heartbeat to coalesce with.
    return isSameInterval(requestedAt, now, contactMs) && now - sentAt < individualMs + contactMs;
  }

  /** Whether any response has been outstanding for longer than `intervalMs`. */
  isResponseOverdue(now: Instant, intervalMs: Duration): boolean {
    for (const { unansweredSince } of this.#contacts.values()) {
      if (unansweredSince !== undefined && now - unansweredSince > intervalMs) return true;
    }
    return false;
  }

  /** When the oldest outstanding request to the process was sent; undefined if there is none. */
  unansweredSince({ node, incarnation }: Member): Instant | undefined {
    return this.#find(node, incarnation)?.unansweredSince;
  }

  #find(node: NodeId, incarnation: Incarnation): Contact | undefined {
    const contact = this.#contacts.get(node);
    return contact?.incarnation === incarnation ? contact : undefined;
  }
}
