// The one queue in which forwarded writes wait for the link to their primary (PROTOCOL §C1). A
// request in the transport's queue delays all later ones and cannot be withdrawn, so that queue is
// kept short, and large writes wait here instead. Hot path: `npm run bench -- mix`.
//
// Invariant: a sender's writes of one key are dispatched in the order of their arrival.

import { bytesEqual } from "../base/bytes.js";
import { getOrCreate } from "../base/maps.js";
import { after, type Duration, type Instant } from "../base/time.js";
import { CacheError } from "../model/cache-error.js";
import { type DataRequest, isRead, valueBytesOf } from "../model/data-request.js";
import type { NodeId, Slot } from "../model/ids.js";
import { limits } from "../model/limits.js";
import { slotOf } from "../model/slot.js";
import type { PeerTransport } from "../ports/peer-transport.js";
import type { DataNode } from "./data-node.js";
import { postponeDeadlines, type RequestContext, type Sender } from "./request-context.js";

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
/** The share of its timeout that a write may wait. One that times out would be indeterminate. */
const waitShare = 0.5;
/** The share if the link stands still, since a paused peer catches up quickly. */
const stalledWaitShare = 0.9;

type Write = {
  readonly context: RequestContext;
  readonly sender: Sender;
  readonly peer: NodeId;
  readonly slot: Slot;
  readonly bytes: number;
  readonly since: Instant;
};

type Backlog = {
  /** Each sender's writes. Senders take turns, in the order of this Map. */
  readonly senders: Map<Sender, Set<Write>>;
  /** The size of the writes whose senders cannot be slowed. */
  bytes: number;
  resumedAt: Instant;
};

type PacerNode = Pick<DataNode, "self" | "map" | "clock" | "timers" | "onTick">;
/** Dispatches a write that has waited, or fails it with the error. */
type Resume = (context: RequestContext, error?: CacheError) => void;

export class ForwardPacer {
  readonly #node: PacerNode;
  readonly #transport: Pick<PeerTransport, "callQueue">;
  readonly #resume: Resume;
  /** The bytes that each link still accepts in this turn. Batches reach it only at the end. */
  readonly #room = new Map<NodeId, number>();
  readonly #backlogs = new Map<NodeId, Backlog>();
  readonly #bySlot = new Map<Slot, Set<Write>>();
  #isTurnEnding = false;

  constructor(node: PacerNode, transport: Pick<PeerTransport, "callQueue">, resume: Resume) {
    this.#node = node;
    this.#transport = transport;
    this.#resume = resume;
    node.onTick(
      (now) => this.#tick(now),
      () => this.isPacing,
    );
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
    const [first] = next ?? [];
    return (
      first !== undefined && this.#node.clock.now() - first.since > limits.defaultDeadlineMs / 4
    );
  }

  /** Counts bytes that are about to be sent. */
  charge(peer: NodeId, bytes: number): void {
    const room = this.#roomOf(peer);
    if (room === Number.POSITIVE_INFINITY) return;
    this.#room.set(peer, room - bytes - overheadBytes);
    this.#endTurnSoon();
  }

  /** Returns true if the request may be forwarded now. Otherwise it is resumed or failed here. */
  admit(context: RequestContext, peer: NodeId): boolean {
    const { request, options } = context;
    const { sender } = options;
    if (sender === undefined || options.isRepeated || context.admittedTo === peer) return true;
    const bytes = valueBytesOf(request);
    const isSaturated = this.isSaturated(peer);
    if (isSaturated) sender.onSaturated?.(peer);
    if (isSaturated && bytes > smallRequestBytes && "key" in request && request.key) {
      const since = this.#node.clock.now();
      this.#add({ context, sender, peer, slot: slotOf(request.key), bytes, since });
      return false;
    }
    if (bytes > smallRequestBytes) context.admittedTo = peer;
    this.charge(peer, bytes);
    return true;
  }

  /**
   * Dispatches the waiting writes that this request would otherwise overtake. Callers often do not
   * await a set, and a delete that overtook it would be undone.
   */
  startEarlier({ request, options, startedAt, admittedTo }: RequestContext): void {
    if (admittedTo !== undefined || isRead(request) || !("key" in request) || !request.key) return;
    for (const write of [...(this.#bySlot.get(slotOf(request.key)) ?? [])]) {
      const { request: other, startedAt: otherAt } = write.context;
      if (write.sender !== options.sender || otherAt > startedAt) continue;
      if (other.namespace !== request.namespace) continue;
      if (!("key" in other && other.key && bytesEqual(other.key, request.key))) continue;
      const peer = this.peerOf(write.slot);
      // A large write queues behind it.
      if (peer === write.peer && valueBytesOf(request) > smallRequestBytes) return;
      this.#start(write, peer ?? this.#node.self);
    }
  }

  /** Dispatches a sender's writes to each peer, up to the last one that matches. */
  startMatching(sender: Sender, matches: (request: DataRequest) => boolean): void {
    for (const [peer, { senders }] of [...this.#backlogs]) {
      const writes = [...(senders.get(sender) ?? [])];
      const count = writes.findLastIndex(({ context }) => matches(context.request)) + 1;
      for (const write of writes.slice(0, count)) this.#start(write, peer);
    }
  }

  /** Dispatches the writes whose primary has changed, or all of them. */
  reroute(all = false): void {
    const moved = this.#waiting().filter(({ slot, peer }) => all || this.peerOf(slot) !== peer);
    for (const write of moved.filter((one) => this.#remove(one))) this.#resume(write.context);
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
    for (const [peer, backlog] of this.#backlogs) this.#takeTurns(peer, backlog);
  };

  #takeTurns(peer: NodeId, backlog: Backlog): void {
    const { clock } = this.#node;
    const { senders } = backlog;
    // Small requests and responses may keep the queue full, and must not starve large writes.
    const waitedMs = this.#transport.callQueue?.(peer)?.waitedMs ?? 0;
    const isStarved =
      this.#roomOf(peer) <= 0 && clock.now() - backlog.resumedAt > waitedMs + slowMs;
    if (isStarved) this.#room.set(peer, 4 * saturatedBytesMax);
    for (const [sender, writes] of senders) {
      if (this.#roomOf(peer) <= 0) return;
      senders.delete(sender);
      senders.set(sender, writes);
      backlog.resumedAt = clock.now();
      this.#start(writes.values().next().value as Write, peer);
    }
  }

  #tick(now: Instant): void {
    for (const write of this.#waiting()) if (this.#isLate(write, now)) this.#giveUp(write);
    this.poll();
  }

  #isLate({ context, peer, since }: Write, now: Instant): boolean {
    const backlog = this.#backlogs.get(peer);
    if (backlog === undefined) return false;
    const waitedMs = now - since;
    const isCrowded = backlog.senders.size > sendersMax && isSheddable(context);
    if (isCrowded && waitedMs >= limits.defaultDeadlineMs) return true;
    const { linkDeadline, deadline } = context.options;
    if (linkDeadline !== undefined) return now >= linkDeadline;
    const isStalled = now - backlog.resumedAt > waitedMs / 2;
    return now >= after(since, (deadline - since) * (isStalled ? stalledWaitShare : waitShare));
  }

  #giveUp(write: Write): void {
    if (!isSheddable(write.context)) this.#start(write, write.peer);
    else if (this.#remove(write)) this.#resume(write.context, saturatedError(write.peer));
  }

  #start(write: Write, peer: NodeId): void {
    if (!this.#remove(write)) return;
    write.context.admittedTo = peer;
    this.charge(peer, write.bytes);
    this.#resume(write.context);
  }

  #waiting(): Write[] {
    return [...this.#bySlot.values()].flatMap((writes) => [...writes]);
  }

  #add(write: Write): void {
    const create = (): Backlog => ({ senders: new Map(), bytes: 0, resumedAt: write.since });
    const backlog = getOrCreate(this.#backlogs, write.peer, create);
    getOrCreate(backlog.senders, write.sender, () => new Set()).add(write);
    getOrCreate(this.#bySlot, write.slot, () => new Set()).add(write);
    this.#endTurnSoon();
    if (write.sender.onSaturated !== undefined) return;
    backlog.bytes += write.bytes;
    if (backlog.bytes > limits.peerQueueBytesMax) this.#giveUp(write);
  }

  /** Returns false if the write is no longer waiting. */
  #remove(write: Write): boolean {
    const { context, sender, peer, slot } = write;
    const backlog = this.#backlogs.get(peer);
    if (backlog === undefined || !removeFrom(backlog.senders, sender, write)) return false;
    removeFrom(this.#bySlot, slot, write);
    if (sender.onSaturated === undefined) backlog.bytes -= write.bytes;
    if (backlog.senders.size === 0) this.#backlogs.delete(peer);
    postponeDeadlines(context, this.#node.clock.now() - write.since);
    return true;
  }
}

function removeFrom<Key>(groups: Map<Key, Set<Write>>, key: Key, write: Write): boolean {
  const writes = groups.get(key);
  if (writes?.delete(write) !== true) return false;
  if (writes.size === 0) groups.delete(key);
  return true;
}

/** Any other atomic operation is sent late instead: it may be a delete, or the rest of an MSET. */
function isSheddable({ request, options }: RequestContext): boolean {
  return request.kind !== "step" || options.isSheddable === true;
}

export function saturatedError(peer: NodeId): CacheError {
  return new CacheError("OVERLOADED", `the link to ${peer} is saturated; retry the write later`);
}
