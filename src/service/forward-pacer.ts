// Admits forwarded requests at the speed of the link to their primary (PROTOCOL §C1). A request in
// the transport's queue delays all later ones and cannot be withdrawn, so that queue is kept short,
// and large writes wait here instead. Hot path: `npm run bench -- mix`.

import { getOrCreate } from "../base/maps.js";
import { after, type Duration, type Instant } from "../base/time.js";
import { CacheError } from "../model/cache-error.js";
import type { NodeId, Slot } from "../model/ids.js";
import { limits } from "../model/limits.js";
import type { PeerTransport } from "../ports/peer-transport.js";
import type { DataNode } from "./data-node.js";
import type { ExecuteOptions } from "./request-context.js";

/** Requests up to this size never wait. */
export const smallRequestBytes = 1024;
/** The bytes that a connection may have pending while its link is saturated. */
export const saturatedBytesMax = 8 * 1024;
/** The approximate bytes of a request besides its value. */
const overheadBytes = 64;
/** The queueing delay that distinguishes a slow link from a busy turn. */
const slowMs: Duration = 250;
/** With more waiting senders, clients presumably open connections instead of slowing down. */
const sendersMax = 128;

export type PacedWrite = {
  readonly bytes: number;
  /** When it arrived. Default: now. */
  readonly since?: Instant;
  deadline: Instant;
  /** Replaces the deadline if the link stands still: a paused peer catches up quickly. */
  readonly stalledDeadline?: Instant;
  /** Whether it is already late after the default timeout, if too many senders are waiting. */
  readonly isSheddable?: boolean;
  /** Called once, when the link has room or the deadline has passed. */
  readonly resume: (isLate: boolean) => void;
};

type Backlog = {
  /** Each sender's writes. Senders take turns, in the order of this Map. */
  readonly senders: Map<object, (PacedWrite & { readonly since: Instant })[]>;
  resumedAt: Instant;
};

type PacerNode = Pick<DataNode, "self" | "map" | "clock" | "timers" | "onTick" | "onStop">;

export class ForwardPacer {
  readonly #node: PacerNode;
  readonly #transport: Pick<PeerTransport, "callQueue">;
  /** The bytes that each link still accepts in this turn. Batches reach it only at the end. */
  readonly #room = new Map<NodeId, number>();
  readonly #backlogs = new Map<NodeId, Backlog>();
  #isTurnEnding = false;

  constructor(node: PacerNode, transport: Pick<PeerTransport, "callQueue">) {
    this.#node = node;
    this.#transport = transport;
    node.onTick(
      (now) => this.#tick(now),
      () => this.isPacing,
    );
    node.onStop(() => this.#tick(Number.POSITIVE_INFINITY as Instant));
  }

  /** Whether any write is waiting. */
  get isPacing(): boolean {
    return this.#backlogs.size > 0;
  }

  /** The slot's primary, unless that is this node. */
  peerOf(slot: Slot): NodeId | undefined {
    const { shards, slotTable } = this.#node.map();
    const primary = shards[slotTable[slot] ?? -1]?.primary?.node;
    return primary === this.#node.self ? undefined : primary;
  }

  isSaturated(peer: NodeId): boolean {
    return this.#backlogs.has(peer) || this.#roomOf(peer) <= 0;
  }

  isSlow(peer: NodeId): boolean {
    if (this.#backlogs.has(peer)) return true;
    return this.#roomOf(peer) <= 0 && (this.#transport.callQueue?.(peer)?.waitedMs ?? 0) > slowMs;
  }

  /** Whether a sender has waited for a quarter of the default timeout. */
  isOverloaded(peer: NodeId): boolean {
    const [next] = this.#backlogs.get(peer)?.senders.values() ?? [];
    const since = next?.[0]?.since;
    return since !== undefined && this.#node.clock.now() - since > limits.defaultDeadlineMs / 4;
  }

  /** Counts bytes that are about to be sent. */
  charge(peer: NodeId, bytes: number): void {
    const room = this.#roomOf(peer);
    if (room === Number.POSITIVE_INFINITY) return;
    this.#room.set(peer, room - bytes - overheadBytes);
    this.#endTurnSoon();
  }

  /** Counts a request that may start now. Returns false if it must {@link wait}. */
  admit(peer: NodeId, bytes: number): boolean {
    if (bytes > smallRequestBytes && this.isSaturated(peer)) return false;
    this.charge(peer, bytes);
    return true;
  }

  /** Queues a write behind those of its sender. The caller bounds their total size. */
  wait(peer: NodeId, sender: object, write: PacedWrite): void {
    const since = this.#node.clock.now();
    const create = (): Backlog => ({ senders: new Map(), resumedAt: since });
    const { senders } = getOrCreate(this.#backlogs, peer, create);
    getOrCreate(senders, sender, () => []).push({ since, ...write });
    this.#endTurnSoon();
  }

  /**
   * Paces a write again if its primary changes. Otherwise all writes that have waited for a
   * handover would enter the new primary's queue at once.
   * @param first the peer for which the caller paces it, if any
   */
  afterRerouting(
    first: NodeId | undefined,
    sender: object,
    { bytes, isSheddable }: { readonly bytes: number; readonly isSheddable: boolean },
  ): ExecuteOptions["awaitsLink"] {
    const since = this.#node.clock.now();
    const deadline = after(since, limits.longDeadlineMs - limits.defaultDeadlineMs);
    let paced = first;
    return (peer, proceed) => {
      if (peer === paced) return false;
      paced = peer;
      if (this.admit(peer, bytes)) return false;
      const resume = (isLate: boolean): void =>
        proceed(isLate && isSheddable ? saturatedError(peer) : undefined);
      this.wait(peer, sender, { bytes, since, deadline, isSheddable, resume });
      return true;
    };
  }

  /** Call this after a response: on a fast link, room appears long before the next tick. */
  poll(): void {
    if (this.isPacing) this.#endTurnSoon();
  }

  #roomOf(peer: NodeId): number {
    const room = this.#room.get(peer) ?? this.#transport.callQueue?.(peer)?.roomBytes;
    return room ?? Number.POSITIVE_INFINITY;
  }

  #endTurnSoon(): void {
    if (this.#isTurnEnding) return;
    this.#isTurnEnding = true;
    this.#node.timers.soon(this.#endTurn);
  }

  readonly #endTurn = (): void => {
    this.#isTurnEnding = false;
    this.#room.clear();
    for (const [peer, backlog] of this.#backlogs) this.#resume(peer, backlog);
  };

  #resume(peer: NodeId, backlog: Backlog): void {
    const { clock } = this.#node;
    const { senders } = backlog;
    // Small requests and responses may keep the queue full, and must not starve large writes.
    const waitedMs = this.#transport.callQueue?.(peer)?.waitedMs ?? 0;
    const isStarved =
      this.#roomOf(peer) <= 0 && clock.now() - backlog.resumedAt > waitedMs + slowMs;
    if (isStarved) this.#room.set(peer, 4 * saturatedBytesMax);
    for (const [sender, writes] of senders) {
      if (this.#roomOf(peer) <= 0) return;
      const write = writes.shift() as PacedWrite;
      senders.delete(sender);
      if (writes.length > 0) senders.set(sender, writes);
      this.charge(peer, write.bytes);
      backlog.resumedAt = clock.now();
      write.resume(false);
    }
    this.#backlogs.delete(peer);
  }

  #tick(now: Instant): void {
    const late: PacedWrite[] = [];
    for (const { senders, resumedAt } of this.#backlogs.values()) {
      for (const [sender, writes] of senders) {
        for (const write of writes.splice(0)) {
          const isStalled = now - resumedAt > (now - write.since) / 2;
          if (write.deadline <= now && isStalled) write.deadline = write.stalledDeadline ?? now;
          const mayShed = write.isSheddable && senders.size > sendersMax;
          const isShed = mayShed && now - write.since >= limits.defaultDeadlineMs;
          (isShed || write.deadline <= now ? late : writes).push(write);
        }
        if (writes.length === 0) senders.delete(sender);
      }
    }
    for (const write of late) write.resume(true);
    this.poll();
  }
}

export function saturatedError(peer: NodeId): CacheError {
  return new CacheError("OVERLOADED", `the link to ${peer} is saturated; retry the write later`);
}
