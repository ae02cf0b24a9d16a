// One lane to one peer: a separate connection with one stream of frames. It reconnects for ever,
// with jittered backoff. The messages of one event-loop turn share a frame. The queue is bounded.

import { status } from "@grpc/grpc-js";
import { RingBuffer } from "../base/ring-buffer.js";
import type { NodeId } from "../model/ids.js";
import { limits } from "../model/limits.js";
import type { Logger } from "../ports/logger.js";
import type { Metrics } from "../ports/metrics.js";
import type { PeerLane, PeerMessage, Reception } from "../ports/peer-transport.js";
import type { DialSecurity } from "../stream/dialed-stream.js";
import type { Ending, FrameStream } from "../stream/frame-stream.js";
import { FrameWriter } from "../wire/frame-writer.js";
import { FrameCompression } from "./frame-compression.js";
import { dialPeer } from "./peer-dialing.js";
import { decodePeerFrame, encodePeerFrame, writePeerMessage } from "./peer-frames.js";
import { factsOf, type Greeter, type HelloFacts } from "./peer-hello.js";

/** The most bytes of messages in one frame. A larger message gets its own frame. */
const frameBytesMax = 256 * 1024;
/** Frames that the stream has accepted but not written yet. */
const framesInFlightMax = 2;
const spareWritersMax = 2 * framesInFlightMax;
/** The approximate bytes of a message besides its payload. */
const messageOverheadBytes = 16;
/**
 * Milliseconds for which bulk messages to another region wait for more: little beside the way
 * there. Meanwhile the copies near by answer, for which callers wait.
 */
const farPauseMs = 2;
/** Milliseconds in which the peer must answer the hello. */
const helloMsMax = 1000;
/** Milliseconds of the first and of the longest pause between attempts. */
const backoffMs = { first: 50, max: 1000 };
/** After so many milliseconds a peer that is heard, but not reached, is worth a warning. */
const oneWayMs = 3000;
/** Milliseconds until a peer that finds out about this process is asked again. */
const askAgainMs = 100;
/**
 * Milliseconds without any message from a peer that is sent some all the time, after which the
 * connection counts as lost. Nodes answer each other, so this needs no pings while nothing happens.
 */
const silentMsMax = 1500;
/** A longer pause between two frames is not "all the time". */
const sendingGapMsMax = 1000;
/** Milliseconds after which a link looks whether its peer still takes what waits. */
const stuckMs = 500;

export type PeerLinkOptions = {
  readonly isFar: boolean;
  readonly hello: Greeter;
  readonly peer: NodeId;
  readonly lane: PeerLane;
  /** Possible addresses of the peer, the likeliest first. */
  readonly addresses: readonly string[];
  /** The TLS of a connection after so many failures in a row; undefined = none. */
  readonly security: (failures: number) => DialSecurity | undefined;
  /** The most bytes that may wait. */
  readonly queueBytesMax: number;
  /** Whether the peer is connected to this node. */
  readonly isHeard: () => boolean;
  /** Called with the peer's answer to the hello. */
  readonly onReception: (reception: Reception) => void;
  readonly logger: Logger;
  readonly metrics: Metrics;
};

/** A frame that has not left yet, and what its messages count for in the queue. */
type Frame = { readonly writer: FrameWriter; messages: number; bytes: number };

/** Only `open` sends. Messages may also wait during the first `connecting`. */
type LinkState = "connecting" | "open" | "waiting" | "closed";

/** Sends messages to one peer on one lane. */
export class PeerLink {
  readonly #options: PeerLinkOptions;
  readonly #queue = new RingBuffer<Frame>();
  readonly #labels: { readonly peer: string; readonly lane: string };
  #queuedBytes = 0;
  #state: LinkState = "waiting";
  /** The last reported reason why this node and the peer must not talk. */
  #obstacle: string | undefined;
  #stream: FrameStream | undefined;
  /** What carries the stream, for the log. */
  #carrier: "socket" | "grpc" = "socket";
  #timer: NodeJS.Timeout | undefined;
  #failures = 0;
  /** Since when the peer cannot be reached. */
  #lostAt = 0;
  #isOneWayReported = false;
  #framesInFlight = 0;
  /** Those of earlier frames. New memory for each would cause collections of the whole heap. */
  readonly #writers: FrameWriter[] = [];
  #flushScheduled = false;
  #isFlushNext = false;
  #facts: HelloFacts | undefined;
  /** Tried in turn until one leads to the peer. */
  #addresses: readonly string[];
  #turn = 0;

  /** Since when frames have left without a pause while the peer was silent. */
  #unheardSince: number | undefined;
  #sentAt = 0;
  /** The timer of the next look at what waits. */
  #again: NodeJS.Timeout | undefined;

  /** Whether the peer is in another region. */
  isFar: boolean;
  /** Bytes sent to the peer so far, compressed as they were. */
  sentBytes = 0;
  /** What the metrics do not show yet: counting each frame there is slow. */
  #countedBytes = 0;
  #uncountedFrames = 0;
  readonly #compression = new FrameCompression();
  /** Whether a frame is being compressed. Later ones must not overtake it. */
  #isCompressing = false;

  constructor(options: PeerLinkOptions) {
    this.#options = options;
    this.isFar = options.isFar;
    this.#addresses = options.addresses;
    this.#labels = { peer: options.peer, lane: options.lane };
    this.#connect();
  }

  get isOpen(): boolean {
    return this.#state === "open";
  }

  /** The peer's hello on this connection; undefined without a connection. */
  get facts(): HelloFacts | undefined {
    return this.#facts;
  }

  /** Disconnects a peer that does not support the new cluster version. */
  judge(): void {
    if (this.#facts === undefined) return;
    const obstacle = this.#options.hello.obstacle(this.#options.peer, this.#facts);
    if (obstacle !== undefined) this.#refuse(obstacle);
  }

  /**
   * Sets the peer's possible addresses. New ones are tried at once, but an open connection is
   * replaced only for a new likeliest address.
   */
  look(addresses: readonly string[]): void {
    const [present, before] = [this.#address(), this.#addresses];
    this.#addresses = addresses;
    const isMoved = addresses[0] !== before[0];
    const fresh = addresses.findIndex((address) => !before.includes(address));
    const stays = !isMoved && (fresh < 0 || this.#state === "open") && addresses.includes(present);
    this.#turn = stays ? addresses.indexOf(present) : isMoved ? 0 : Math.max(0, fresh);
    if (this.#state === "closed" || present === this.#address()) return;
    this.#disconnect();
    this.#failures = 0;
    this.#connect();
  }

  #address(): string {
    return this.#addresses[this.#turn % this.#addresses.length] ?? "";
  }

  /**
   * Queues a message. Returns false if it is dropped, because the peer is unreachable or too slow.
   */
  send(message: PeerMessage): boolean {
    const bytes = message.payload.length + messageOverheadBytes;
    const trouble = this.#troubleOf(bytes);
    if (trouble !== undefined) {
      this.#drop(trouble);
      return false;
    }
    const frame = this.#frameFor(bytes);
    writePeerMessage(frame.writer, message);
    frame.messages++;
    frame.bytes += bytes;
    this.#queuedBytes += bytes;
    // These are sent at the end of a turn, all at once, and callers wait for them.
    if (message.kind === "replication" || message.kind === "raft") this.#flushSoon();
    else this.#scheduleFlush();
    return true;
  }

  /** A message has come from the peer, on whatever lane. */
  heard(): void {
    this.#unheardSince = undefined;
  }

  /** The peer is alive, so reconnect without waiting. */
  hurry(): void {
    if (this.#state !== "waiting") return;
    clearTimeout(this.#timer);
    this.#connect();
  }

  /** Adds what was sent since the last call to the metrics. */
  measure(): void {
    if (this.#uncountedFrames === 0) return;
    const { metrics } = this.#options;
    const bytes = this.sentBytes - this.#countedBytes;
    metrics.count("holdfast_peer_sent_bytes_total", bytes, this.#labels);
    metrics.count("holdfast_peer_sent_frames_total", this.#uncountedFrames, this.#labels);
    this.#countedBytes = this.sentBytes;
    this.#uncountedFrames = 0;
  }

  /** Ends the connection for good. */
  close(): void {
    this.#disconnect();
    this.#state = "closed";
  }

  #troubleOf(bytes: number): string | undefined {
    if (bytes > limits.messageBytesMax) return "too-large";
    // While reconnecting, treat the peer as gone, so that callers do not wait for it.
    const first = this.#state === "connecting" && this.#failures === 0;
    if (this.#state !== "open" && !first) return "disconnected";
    return this.#queuedBytes + bytes > this.#options.queueBytesMax ? "full" : undefined;
  }

  #connect(): void {
    const { hello, peer, lane, security } = this.#options;
    this.#state = "connecting";
    this.#carrier = "socket";
    const stream = dialPeer(this.#address(), security(this.#failures), () => {
      this.#carrier = "grpc";
      this.#timer?.refresh();
    });
    this.#stream = stream;
    stream.listen({
      frame: (bytes) => {
        const answer = decodePeerFrame(bytes)?.hello;
        if (this.#stream === stream && answer) this.#opened(factsOf(answer));
      },
      closed: (ending) => {
        if (this.#stream === stream) this.#ended(ending);
      },
    });
    this.#timer = setTimeout(() => this.#reconnectLater("no answer"), helloMsMax);
    stream.write(encodePeerFrame({ hello: hello.to(peer, lane) }), () => undefined);
  }

  #opened(facts: HelloFacts): void {
    if (this.#state !== "connecting") return;
    const { hello, peer } = this.#options;
    const obstacle = hello.obstacle(peer, facts);
    if (obstacle !== undefined) {
      this.#refuse(obstacle);
      return;
    }
    this.#obstacle = undefined;
    this.#facts = { ...facts, address: this.#address() };
    clearTimeout(this.#timer);
    this.#state = "open";
    this.#failures = 0;
    this.#isOneWayReported = false;
    this.#options.logger.debug("peer connected", { ...this.#labels, carrier: this.#carrier });
    this.#options.onReception("welcome");
    this.#scheduleFlush();
  }

  #ended({ code, details }: Ending): void {
    const why = code === status.OK ? "the peer ended the stream" : details;
    if (code === status.FAILED_PRECONDITION) {
      this.#refuse(why);
      return;
    }
    this.#reconnectLater(why, code === status.ABORTED ? askAgainMs : undefined);
    if (code === status.ABORTED) this.#options.onReception("later");
    if (code === status.ALREADY_EXISTS) this.#options.onReception({ refusal: why });
  }

  /** Disconnects, and logs the reason once: only an operator can fix it. */
  #refuse(obstacle: string): void {
    if (obstacle !== this.#obstacle) {
      this.#options.logger.warn("cannot work with a peer", { ...this.#labels, why: obstacle });
    }
    this.#obstacle = obstacle;
    this.#reconnectLater(obstacle);
  }

  #reconnectLater(why: string, pauseMs?: number): void {
    if (this.#failures === 0) {
      this.#lostAt = performance.now();
      this.#options.logger.info("peer connection lost", { ...this.#labels, why });
    }
    this.#tellOneWay(why);
    this.#disconnect();
    this.#state = "waiting";
    // A peer that is to be asked again stands at this address.
    if (pauseMs === undefined) this.#turn++;
    const longest = Math.min(backoffMs.max, backoffMs.first * 2 ** Math.min(this.#failures, 10));
    this.#failures++;
    const pause = pauseMs ?? longest * (0.5 + Math.random() / 2);
    this.#timer = setTimeout(() => this.#connect(), pause);
  }

  /** The network lets the peer come here, but not the other way: only an operator can fix it. */
  #tellOneWay(why: string): void {
    const { isHeard, logger, lane } = this.#options;
    const isShort = performance.now() - this.#lostAt < oneWayMs;
    if (lane !== "control" || isShort || this.#isOneWayReported || !isHeard()) return;
    this.#isOneWayReported = true;
    const hint = "a firewall may be open in one direction only; nodes must reach each other";
    const fields = { ...this.#labels, address: this.#address(), why, hint };
    logger.warn("a peer reaches this node, which cannot reach it", fields);
  }

  #disconnect(): void {
    clearTimeout(this.#timer);
    clearTimeout(this.#again);
    this.#again = undefined;
    const stream = this.#stream;
    this.#stream = undefined;
    this.#unheardSince = undefined;
    this.#facts = undefined;
    stream?.end();
    this.#framesInFlight = 0;
    this.#isCompressing = false;
    for (const { messages } of this.#queue) this.#drop("disconnected", messages);
    this.#queue.clear();
    this.#queuedBytes = 0;
  }

  #scheduleFlush(): void {
    if (this.#flushScheduled) return;
    this.#flushScheduled = true;
    const flush = (): void => {
      this.#flushScheduled = false;
      this.#flush();
    };
    if (this.isFar && this.#options.lane === "bulk") setTimeout(flush, farPauseMs);
    else setImmediate(flush);
  }

  /** Sends as soon as the present callback has ended, not in the next turn. */
  #flushSoon(): void {
    if (this.#isFlushNext) return;
    this.#isFlushNext = true;
    process.nextTick(() => {
      this.#isFlushNext = false;
      this.#flush();
    });
  }

  #flush(): void {
    const stream = this.#stream;
    if (stream === undefined || this.#state !== "open" || this.#queue.length === 0) return;
    if (this.#isPeerSilent(performance.now())) {
      this.#reconnectLater("the peer is silent");
      return;
    }
    while (this.#framesInFlight < framesInFlightMax) {
      if (this.#isCompressing) return;
      const next = this.#queue.shift();
      if (next === undefined) return;
      this.#framesInFlight++;
      this.#queuedBytes -= next.bytes;
      const { writer } = next;
      const frame = writer.written;
      if (!this.isFar || !this.#compression.isWorth(frame.length))
        this.#write(stream, frame, writer);
      else {
        this.#isCompressing = true;
        this.#compression.compress(frame, (smaller) => {
          if (this.#stream !== stream) return;
          this.#isCompressing = false;
          this.#write(stream, smaller, writer);
          this.#flush();
        });
      }
    }
    // Looks again, in case that nothing else is to be sent and the peer takes nothing any more.
    if (this.#queue.length > 0) this.#again ??= setTimeout(() => this.#flushAgain(), stuckMs);
  }

  #flushAgain(): void {
    this.#again = undefined;
    this.#flush();
  }

  /** Whether the peer has been sent frames for long without saying anything. Call it for each. */
  #isPeerSilent(now: number): boolean {
    if (now - this.#sentAt > sendingGapMsMax) this.#unheardSince = undefined;
    this.#sentAt = now;
    this.#unheardSince ??= now;
    return now - this.#unheardSince > silentMsMax;
  }

  /** @param writer has written the frame, and is used again once the stream has taken that */
  #write(stream: FrameStream, frame: Buffer, writer: FrameWriter): void {
    this.sentBytes += frame.length;
    this.#uncountedFrames++;
    stream.write(frame, () => {
      if (this.#stream !== stream) return;
      writer.reset();
      if (this.#writers.length < spareWritersMax) this.#writers.push(writer);
      this.#framesInFlight--;
      if (this.#queue.length > 0) this.#flush();
    });
  }

  /** The last frame in the queue, or a new one if so many more bytes do not fit into that. */
  #frameFor(bytes: number): Frame {
    const last = this.#queue.at(this.#queue.length - 1);
    if (last !== undefined && last.bytes + bytes <= frameBytesMax) return last;
    const frame = { writer: this.#writers.pop() ?? new FrameWriter(), messages: 0, bytes: 0 };
    this.#queue.push(frame);
    return frame;
  }

  #drop(reason: string, count = 1): void {
    const labels = { ...this.#labels, reason };
    this.#options.metrics.count("holdfast_peer_dropped_messages_total", count, labels);
  }
}
