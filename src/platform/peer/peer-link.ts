// Outgoing messages to one peer. Control and bulk traffic share one connection, control first.
// When both nodes have dialed, they keep the connection of the one whose name sorts first (ADR 39).

import { status } from "@grpc/grpc-js";
import { limits } from "../../model/limits.js";
import type { Metrics } from "../../ports/metrics.js";
import type { CallQueue, PeerInfo, PeerLane, PeerMessage } from "../../ports/peer-transport.js";
import type { CloseStatus } from "../../protocol/stream/frame-stream.js";
import { LaneQueue, messageOverheadBytes } from "./lane-queue.js";
import type { PeerConnection } from "./peer-connection.js";
import { PeerDialer, type PeerDialerOptions } from "./peer-dialer.js";

/** The control lane's share of the queue. Bulk gets the rest. */
const controlShare = 1 / 8;
/**
 * The batching delay for cross-region calls, which is small compared with the link's latency. It
 * lets the responses of local replicas, which callers wait for, go first.
 */
const remoteBatchMs = 2;
/**
 * The connection counts as lost after this long without a message from a peer that is being sent
 * frames continuously. This is faster than keepalive pings.
 */
const silentMsMax = 1500;
/** The longest gap between frames that still counts as continuous sending. */
const sendingGapMsMax = 1000;
/** The interval at which a link checks that its queues are still draining. */
const stallCheckMs = 500;

export type PeerLinkOptions = PeerDialerOptions & {
  /** Whether the connection that the peer opened is the one to keep. */
  readonly prefersInbound: boolean;
  /** Inbound connections from processes with the peer's node ID that accept messages on them. */
  readonly inboundConnections: () => readonly PeerConnection[];
  /** The limit on queued bytes, for both lanes together. */
  readonly queueBytesMax: number;
  /** A peer may pause this long without a failover, so its responses should not be lost either. */
  readonly leaseMs: () => number;
  /** Called when queued messages are dropped. */
  readonly onLoss: () => void;
  readonly metrics: Metrics;
};

export class PeerLink {
  readonly #options: PeerLinkOptions;
  readonly #dialer: PeerDialer;
  readonly #control: LaneQueue;
  readonly #bulk: LaneQueue;
  /** RPC requests and responses. They alternate with replication traffic on the bulk lane. */
  readonly #calls: LaneQueue;
  #isCallsTurn = false;
  /** The connection used for sending. To preserve message order, it is kept until it closes. */
  #active: PeerConnection | undefined;
  #isFlushScheduled = false;
  #isFlushNext = false;
  /** The start of continuous sending without any message from the peer. */
  #silentSince: number | undefined;
  #sentAt = 0;
  /** The timer for the next check of queued messages. */
  #stallTimer: NodeJS.Timeout | undefined;
  /** The totals already added to the metrics. Updating them for each frame would be slow. */
  readonly #reported = new Map<LaneQueue, { bytes: number; frames: number }>();

  /** Whether the peer is in another region. */
  isRemote = false;

  constructor(options: PeerLinkOptions) {
    this.#options = options;
    const controlBytes = Math.floor(options.queueBytesMax * controlShare);
    this.#control = new LaneQueue("control", controlBytes, this.#flush);
    this.#bulk = new LaneQueue("bulk", options.queueBytesMax - controlBytes, this.#flush);
    this.#calls = new LaneQueue("bulk", options.queueBytesMax - controlBytes, this.#flush);
    this.#dialer = new PeerDialer(options, () => this.selectConnection());
    this.selectConnection();
  }

  /** What the receiving process announced about itself; undefined without a connection. */
  get facts(): PeerInfo | undefined {
    const facts = this.#active?.facts;
    const { connection, address } = this.#dialer;
    return facts && connection ? { ...facts, address } : facts;
  }

  /** Total bytes sent to the peer, after compression. */
  get sentBytes(): number {
    return this.#control.sentBytes + this.#bulk.sentBytes + this.#calls.sentBytes;
  }

  get callQueue(): CallQueue | undefined {
    if (this.#active === undefined) return undefined;
    const { queuedBytes, waitedMs } = this.#calls;
    const { windowBytes, overdueMs } = this.#active;
    // A window from faster times would hide seconds of data in the socket buffers.
    const roomBytes = overdueMs > 0 ? 0 : windowBytes - queuedBytes;
    return { roomBytes, waitedMs: Math.max(waitedMs, overdueMs) };
  }

  /** Sets the peer's possible addresses, the likeliest first. */
  setAddresses(addresses: readonly string[]): void {
    this.#dialer.setAddresses(addresses);
  }

  /** Skips the backoff. Call it when the peer is known to be alive. */
  reconnectNow(): void {
    this.#dialer.reconnectNow();
  }

  /**
   * Queues a message. Returns false if it is dropped, because the peer is unreachable or too slow.
   */
  send(lane: PeerLane, message: PeerMessage): boolean {
    const isCall = message.kind === "call" || message.kind === "answer";
    const problem = this.#enqueue(lane, message, isCall);
    if (problem !== undefined) {
      this.#drop(lane, problem, 1);
      return false;
    }
    // Calls are batched for one turn. Other messages are already sent together at a turn's end.
    if (isCall) this.#scheduleFlush();
    else this.#flushSoon();
    return true;
  }

  /** Records a message from the peer, on any connection. */
  recordContact(): void {
    this.#silentSince = undefined;
  }

  /** Called when a connection to the peer becomes writable. */
  onWritable(connection: PeerConnection): void {
    if (connection !== this.#active) {
      this.selectConnection();
      return;
    }
    // An acknowledgement also proves liveness: a large message takes long on a slow link.
    this.recordContact();
    this.#flush();
  }

  /** Chooses the sending connection, and retires a second connection to the same process. */
  selectConnection(): void {
    const { inboundConnections, prefersInbound } = this.#options;
    const dialed = this.#dialer.connection;
    const active = this.#active;
    if (dialed === undefined) {
      // A process that is only provisionally admitted may be a duplicate of the peer's node ID.
      this.#setActive(
        active ?? inboundConnections().find(({ admission }) => admission === "welcome"),
      );
      return;
    }
    this.#setActive(active?.peerProcess.process === dialed.peerProcess.process ? active : dialed);
    const isRedundant = prefersInbound && dialed.isDialed && !dialed.isRetiring;
    if (isRedundant && this.#successorOf(dialed) !== undefined) this.#dialer.retire();
  }

  /** Called when a connection to the peer closes. */
  onConnectionClosed(connection: PeerConnection, closeStatus: CloseStatus): void {
    if (connection === this.#active) {
      this.#active = undefined;
      // After message loss, the queued messages would arrive late and with a gap before them.
      if (!connection.isRetiring) this.#clear();
    }
    const successor = connection.isRetiring ? this.#successorOf(connection) : undefined;
    this.#dialer.onConnectionClosed(connection, closeStatus, successor);
    this.selectConnection();
  }

  /** Adds what was sent since the last call to the metrics. */
  updateMetrics(): void {
    const { metrics, peer } = this.#options;
    for (const queue of [this.#control, this.#bulk, this.#calls]) {
      const { lane, sentBytes, sentFrames } = queue;
      const { bytes, frames } = this.#reported.get(queue) ?? { bytes: 0, frames: 0 };
      if (sentFrames === frames) continue;
      metrics.count("holdfast_peer_sent_bytes_total", sentBytes - bytes, { peer, lane });
      metrics.count("holdfast_peer_sent_frames_total", sentFrames - frames, { peer, lane });
      this.#reported.set(queue, { bytes: sentBytes, frames: sentFrames });
    }
  }

  /** Closes the link permanently. Nothing may be called afterwards. */
  close(): void {
    this.#dialer.disconnect();
    this.#active = undefined;
    this.#clear();
  }

  #successorOf({ peerProcess }: PeerConnection): PeerConnection | undefined {
    return this.#options
      .inboundConnections()
      .find((inbound) => inbound.peerProcess.process === peerProcess.process);
  }

  #setActive(active: PeerConnection | undefined): void {
    if (active !== this.#active) this.#silentSince = undefined;
    this.#active = active;
    if (active !== undefined) this.#scheduleFlush();
    else if (!this.#dialer.mayConnectSoon) this.#clear();
  }

  /** Queues a message, or returns the reason for dropping it. */
  #enqueue(lane: PeerLane, message: PeerMessage, isCall: boolean): string | undefined {
    if (message.payload.length + messageOverheadBytes > limits.messageBytesMax) return "too-large";
    // While reconnecting, treat the peer as gone, so that callers do not wait for it.
    if (this.#active === undefined && !this.#dialer.mayConnectSoon) return "disconnected";
    if (lane === "control") return this.#control.add(message) ? undefined : "full";
    const isAdded = isCall
      ? this.#calls.add(message, this.#bulk)
      : this.#bulk.add(message, this.#calls);
    return isAdded ? undefined : "full";
  }

  #clear(): void {
    clearTimeout(this.#stallTimer);
    this.#stallTimer = undefined;
    if (!this.#isEmpty()) this.#options.onLoss();
    for (const queue of [this.#control, this.#bulk, this.#calls]) {
      if (!queue.isEmpty) this.#drop(queue.lane, "disconnected", queue.clear());
    }
  }

  #scheduleFlush(): void {
    if (this.#isFlushScheduled || this.#isFlushNext) return;
    this.#isFlushScheduled = true;
    const flush = (): void => {
      this.#isFlushScheduled = false;
      this.#flush();
    };
    if (this.isRemote) setTimeout(flush, remoteBatchMs);
    else setImmediate(flush);
  }

  /** Sends as soon as the current callback has ended, not in the next turn. */
  #flushSoon(): void {
    if (this.#isFlushNext) return;
    this.#isFlushNext = true;
    process.nextTick(this.#flushNext);
  }

  readonly #flushNext = (): void => {
    this.#isFlushNext = false;
    this.#flush();
  };

  readonly #flush = (): void => {
    const active = this.#active;
    if (active === undefined || active.isRetiring || this.#isEmpty()) return;
    if (this.#isPeerSilent(performance.now())) {
      active.end({ code: status.UNAVAILABLE, details: "the peer stopped responding" });
      return;
    }
    this.#control.piggyback(this.#bulk);
    if (this.#bulk.isEmpty) this.#control.piggyback(this.#calls);
    this.#control.flush(active, this.isRemote);
    if (!this.isRemote) this.#bulk.piggyback(this.#calls, active);
    this.#flushBulk(active);
    if (this.#isEmpty()) return;
    // Check again later, in case the peer stops reading and no further send triggers a flush.
    this.#stallTimer ??= setTimeout(() => {
      this.#stallTimer = undefined;
      this.#flush();
    }, stallCheckMs);
  };

  #isEmpty(): boolean {
    return this.#control.isEmpty && this.#bulk.isEmpty && this.#calls.isEmpty;
  }

  /** On a slow link, neither queue waits for more than one frame of the other. */
  #flushBulk(active: PeerConnection): void {
    const bulk = this.#bulk;
    const calls = this.#calls;
    for (;;) {
      const first = this.#isCallsTurn ? calls : bulk;
      const second = this.#isCallsTurn ? bulk : calls;
      let writer = first;
      if (!first.writeNext(active, this.isRemote, second)) {
        if (!second.writeNext(active, this.isRemote, first)) return;
        writer = second;
      }
      this.#isCallsTurn = writer === bulk && !calls.isEmpty;
    }
  }

  /** Whether the peer has timed out during continuous sending. Call it for each frame. */
  #isPeerSilent(now: number): boolean {
    if (now - this.#sentAt > sendingGapMsMax) this.#silentSince = undefined;
    this.#sentAt = now;
    this.#silentSince ??= now;
    return now - this.#silentSince > Math.max(silentMsMax, this.#options.leaseMs());
  }

  #drop(lane: PeerLane, reason: string, count: number): void {
    const { metrics, peer } = this.#options;
    metrics.count("holdfast_peer_dropped_messages_total", count, { peer, lane, reason });
  }
}
