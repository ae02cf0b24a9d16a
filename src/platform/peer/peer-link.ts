// Outgoing messages to one peer. Control and bulk traffic share one connection, control first.
// When both nodes have dialed, they keep the connection of the one whose name sorts first (ADR 39).

import { status } from "@grpc/grpc-js";
import { limits } from "../../model/limits.js";
import type { Metrics } from "../../ports/metrics.js";
import type { PeerFacts, PeerLane, PeerMessage } from "../../ports/peer-transport.js";
import type { CloseStatus } from "../../stream/frame-stream.js";
import { LaneQueue, messageOverheadBytes } from "./lane-queue.js";
import type { PeerConnection } from "./peer-connection.js";
import { PeerDialer, type PeerDialerOptions } from "./peer-dialer.js";

/** The control lane's share of the queue. Bulk gets the rest. */
const controlShare = 1 / 8;
/**
 * Milliseconds for which calls to another region wait for more: little beside the way there.
 * Meanwhile the replicas nearby answer, for which callers wait.
 */
const farPauseMs = 2;
/**
 * Milliseconds without any message from a peer that is sent some all the time, after which the
 * connection counts as lost. That is sooner than its pings would detect it.
 */
const silentMsMax = 1500;
/** A longer pause between two frames is not "all the time". */
const sendingGapMsMax = 1000;
/** Milliseconds after which a link looks whether its peer still takes what waits. */
const stuckMs = 500;

export type PeerLinkOptions = PeerDialerOptions & {
  /** Whether the connection that the peer opened is the one to keep. */
  readonly yields: boolean;
  /** The connections that processes of the peer's name have opened, and on which they listen. */
  readonly offers: () => readonly PeerConnection[];
  /** The most bytes that may wait on both lanes. */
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
  /** Calls and answers. They take turns with the replication of the bulk lane. */
  readonly #calls: LaneQueue;
  #isCallsTurn = false;
  /** The connection that messages leave on. To keep their order, it stays while it lasts. */
  #carrier: PeerConnection | undefined;
  #isFlushScheduled = false;
  #isFlushNext = false;
  /** Since when frames have left without a pause while the peer was silent. */
  #silentSince: number | undefined;
  #sentAt = 0;
  /** The timer for the next check of queued messages. */
  #again: NodeJS.Timeout | undefined;
  /** What the metrics show already: counting each frame there is slow. */
  readonly #counted = new Map<LaneQueue, { bytes: number; frames: number }>();

  /** Whether the peer is in another region. */
  isFar = false;

  constructor(options: PeerLinkOptions) {
    this.#options = options;
    const controlBytes = Math.floor(options.queueBytesMax * controlShare);
    this.#control = new LaneQueue("control", controlBytes, this.#flush);
    this.#bulk = new LaneQueue("bulk", options.queueBytesMax - controlBytes, this.#flush);
    this.#calls = new LaneQueue("bulk", options.queueBytesMax - controlBytes, this.#flush);
    this.#dialer = new PeerDialer(options, () => this.arrange());
    this.arrange();
  }

  /** What the receiving process announced about itself; undefined without a connection. */
  get facts(): PeerFacts | undefined {
    const facts = this.#carrier?.facts;
    const { connection, address } = this.#dialer;
    return facts && connection ? { ...facts, address } : facts;
  }

  /** Bytes sent to the peer so far, compressed as they were. */
  get sentBytes(): number {
    return this.#control.sentBytes + this.#bulk.sentBytes + this.#calls.sentBytes;
  }

  /** Sets the peer's possible addresses, the likeliest first. */
  check(addresses: readonly string[]): void {
    this.#dialer.check(addresses);
  }

  /** The peer is alive, so dial without waiting. */
  expedite(): void {
    this.#dialer.expedite();
  }

  /** Queues a message. False = it is dropped, because the peer is unreachable or too slow. */
  send(lane: PeerLane, message: PeerMessage): boolean {
    const isCall = message.kind === "call" || message.kind === "answer";
    const problem = this.#add(lane, message, isCall);
    if (problem !== undefined) {
      this.#drop(lane, problem, 1);
      return false;
    }
    // Calls gather for a turn. The others are sent at the end of one, all at once.
    if (isCall) this.#scheduleFlush();
    else this.#flushSoon();
    return true;
  }

  /** A message has come from the peer, on whatever connection. */
  recordContact(): void {
    this.#silentSince = undefined;
  }

  /** A connection to the peer takes frames that it did not take before. */
  opened(connection: PeerConnection): void {
    if (connection !== this.#carrier) {
      this.arrange();
      return;
    }
    // A receipt shows life, too: on a slow line a large message takes long.
    this.recordContact();
    this.#flush();
  }

  /** Chooses the carrier, and retires a second connection to the same process. */
  arrange(): void {
    const { offers, yields } = this.#options;
    const reached = this.#dialer.connection;
    const carrier = this.#carrier;
    if (reached === undefined) {
      // A process that is only admitted beside others may be a duplicate with the peer's ID.
      this.#use(carrier ?? offers().find(({ admission }) => admission === "welcome"));
      return;
    }
    this.#use(carrier?.guest.process === reached.guest.process ? carrier : reached);
    const isSpare = yields && reached.isDialed && !reached.isRetiring;
    if (isSpare && this.#successorOf(reached) !== undefined) this.#dialer.retire();
  }

  /** A connection to the peer has ended. */
  ended(connection: PeerConnection, closeStatus: CloseStatus): void {
    if (connection === this.#carrier) {
      this.#carrier = undefined;
      // Behind lost messages, those that wait would arrive out of their context, and late.
      if (!connection.isRetiring) this.#clear();
    }
    const successor = connection.isRetiring ? this.#successorOf(connection) : undefined;
    this.#dialer.ended(connection, closeStatus, successor);
    this.arrange();
  }

  /** Adds what was sent since the last call to the metrics. */
  measure(): void {
    const { metrics, peer } = this.#options;
    for (const queue of [this.#control, this.#bulk, this.#calls]) {
      const { lane, sentBytes, sentFrames } = queue;
      const { bytes, frames } = this.#counted.get(queue) ?? { bytes: 0, frames: 0 };
      if (sentFrames === frames) continue;
      metrics.count("holdfast_peer_sent_bytes_total", sentBytes - bytes, { peer, lane });
      metrics.count("holdfast_peer_sent_frames_total", sentFrames - frames, { peer, lane });
      this.#counted.set(queue, { bytes: sentBytes, frames: sentFrames });
    }
  }

  /** Closes the link permanently. Nothing may be called afterwards. */
  close(): void {
    this.#dialer.disconnect();
    this.#carrier = undefined;
    this.#clear();
  }

  #successorOf({ guest }: PeerConnection): PeerConnection | undefined {
    return this.#options.offers().find((offer) => offer.guest.process === guest.process);
  }

  #use(carrier: PeerConnection | undefined): void {
    if (carrier !== this.#carrier) this.#silentSince = undefined;
    this.#carrier = carrier;
    if (carrier !== undefined) this.#scheduleFlush();
    else if (!this.#dialer.mayConnectSoon) this.#clear();
  }

  /** Returns why the message cannot be sent, if it cannot. */
  #add(lane: PeerLane, message: PeerMessage, isCall: boolean): string | undefined {
    if (message.payload.length + messageOverheadBytes > limits.messageBytesMax) return "too-large";
    // While reconnecting, treat the peer as gone, so that callers do not wait for it.
    if (this.#carrier === undefined && !this.#dialer.mayConnectSoon) return "disconnected";
    if (lane === "control") return this.#control.add(message) ? undefined : "full";
    const isAdded = isCall
      ? this.#calls.add(message, this.#bulk)
      : this.#bulk.add(message, this.#calls);
    return isAdded ? undefined : "full";
  }

  #clear(): void {
    clearTimeout(this.#again);
    this.#again = undefined;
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
    if (this.isFar) setTimeout(flush, farPauseMs);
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
    const carrier = this.#carrier;
    if (carrier === undefined || carrier.isRetiring || this.#isEmpty()) return;
    if (this.#isPeerSilent(performance.now())) {
      carrier.end({ code: status.UNAVAILABLE, details: "the peer stopped responding" });
      return;
    }
    this.#control.join(this.#bulk);
    if (this.#bulk.isEmpty) this.#control.join(this.#calls);
    this.#control.flush(carrier, this.isFar);
    if (!this.isFar) this.#bulk.join(this.#calls, carrier);
    this.#flushBulk(carrier);
    if (this.#isEmpty()) return;
    // Looks again, in case that nothing else is to be sent and the peer takes nothing any more.
    this.#again ??= setTimeout(() => {
      this.#again = undefined;
      this.#flush();
    }, stuckMs);
  };

  #isEmpty(): boolean {
    return this.#control.isEmpty && this.#bulk.isEmpty && this.#calls.isEmpty;
  }

  /** On a narrow link, neither queue waits for more than one frame of the other. */
  #flushBulk(carrier: PeerConnection): void {
    const bulk = this.#bulk;
    const calls = this.#calls;
    for (;;) {
      const first = this.#isCallsTurn ? calls : bulk;
      const second = this.#isCallsTurn ? bulk : calls;
      let writer = first;
      if (!first.writeNext(carrier, this.isFar, second)) {
        if (!second.writeNext(carrier, this.isFar, first)) return;
        writer = second;
      }
      this.#isCallsTurn = writer === bulk && !calls.isEmpty;
    }
  }

  /** Whether the peer has been sent frames for long without saying anything. Call it for each. */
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
