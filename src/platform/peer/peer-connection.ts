// One established peer connection, inbound or outbound. It delivers message frames, and handles
// acknowledgements, fragments and address announcements itself.

import { status } from "@grpc/grpc-js";
import { largeBufferBytes, releaseLargeBuffer, takeLargeBuffer } from "../../base/large-buffers.js";
import type { cache } from "../../gen/messages.js";
import type { NodeId } from "../../model/ids.js";
import { limits } from "../../model/limits.js";
import type { PeerProcess } from "../../ports/peer-transport.js";
import type {
  CloseStatus,
  FrameListener,
  FrameStream,
} from "../../protocol/stream/frame-stream.js";
import { ackIntervalBytes, BulkWindow } from "./bulk-window.js";
import { decodePeerFrame, encodePeerFrame } from "./peer-frames.js";
import { type HelloInfo, peerInfoOf } from "./peer-hello.js";

/** Allows one message of the maximum size, plus some overhead. */
export const peerFrameBytesMax = 2 * limits.messageBytesMax;

/** The shortest interval between reports that data still arrives. Each needs another 8 KiB. */
const reportIntervalMs = 100;

export type ConnectionEvents = {
  /** A frame with messages. Its bytes are valid only during the call. */
  readonly onFrame: (connection: PeerConnection, frame: cache.v1.PeerFrame) => void;
  /** Called when the connection can accept frames again. */
  readonly onWritable: (connection: PeerConnection) => void;
  /** Called when the peer retires this connection in favor of the one that this node opened. */
  readonly onRetired: (connection: PeerConnection) => void;
  /** Called once, also from within `end`. */
  readonly onClosed: (connection: PeerConnection, closeStatus: CloseStatus) => void;
};

export type ConnectionOptions = {
  readonly stream: FrameStream;
  readonly peer: NodeId;
  readonly hello: cache.v1.PeerHello;
  /** Whether this node opened it. */
  readonly isDialed: boolean;
  /** Whether it is usable in both directions: a socket, with TLS if this node uses TLS. */
  readonly isBidirectional: boolean;
  readonly events: ConnectionEvents;
};

const normalClose: CloseStatus = { code: status.OK, details: "" };
const ignore = (): void => undefined;
const now = (): number => performance.now();

/**
 * Listens to a stream whose first frame must be a hello.
 * @param onHello receives the hello, or undefined if the frame is not a hello; returns undefined to
 * reject
 * @param onRejected called when the stream ends without having become a connection
 */
export function awaitHello(
  stream: FrameStream,
  onHello: (hello: cache.v1.PeerHello | undefined) => PeerConnection | undefined,
  onRejected: (closeStatus: CloseStatus) => void = ignore,
): void {
  let connection: PeerConnection | undefined;
  let isFirst = true;
  stream.listen({
    frame: (bytes) => {
      if (!isFirst) return connection?.frame(bytes);
      isFirst = false;
      connection = onHello(decodePeerFrame(bytes)?.hello ?? undefined);
    },
    received: (bytes) => connection?.received(bytes),
    finished: () => (connection ?? stream).end(),
    closed: (closeStatus) =>
      connection ? connection.closed(closeStatus) : onRejected(closeStatus),
  });
}

export class PeerConnection implements FrameListener {
  readonly peerProcess: PeerProcess;
  readonly facts: HelloInfo;
  readonly isDialed: boolean;
  /** Whether the connection is usable in both directions. */
  readonly isBidirectional: boolean;
  /**
   * How this node admitted the peer process; undefined means its messages here are not accepted.
   */
  admission: "welcome" | "beside" | undefined;
  /** Whether the peer accepts messages on this connection. */
  canSend: boolean;
  /** Whether both sides continue with another connection as soon as this one has ended. */
  isRetiring = false;
  /** Whether the peer has retired its own connection in favor of this one. */
  isSuccessor = false;
  /** When either side last reported that data had arrived. */
  deliveredAt = Number.NEGATIVE_INFINITY;
  readonly #stream: FrameStream;
  readonly #events: ConnectionEvents;
  readonly #window = new BulkWindow();
  /** Bytes received since the last acknowledgement, and the interval that the peer requested. */
  #unackedBytes = 0;
  #ackIntervalBytes = ackIntervalBytes.min;
  /** This side's last report, and the bytes read since, including those of an incomplete frame. */
  #reportedAt = Number.NEGATIVE_INFINITY;
  #unreportedBytes = 0;
  /** The frame being reassembled, and the bytes received so far. */
  #reassembled: Buffer | undefined;
  #reassembledBytes = 0;
  #isEnded = false;

  constructor({ stream, peer, hello, isDialed, isBidirectional, events }: ConnectionOptions) {
    this.peerProcess = { node: peer, process: hello.process, address: hello.address };
    this.facts = peerInfoOf(hello);
    this.isDialed = isDialed;
    this.canSend = isDialed;
    // Only the process identifiers show that two connections lead to the same process.
    this.isBidirectional = isBidirectional && hello.process !== "";
    this.#stream = stream;
    this.#events = events;
  }

  /** How many bytes of a bulk frame of this size may be sent now. */
  sendableBytes(bytes: number): number {
    return this.#window.canSend(bytes) ? Math.min(bytes, this.#window.stepBytes) : 0;
  }

  /** Roughly the bytes that a slow link transfers in 100 ms. */
  get frameBytesMax(): number {
    return 4 * this.#window.stepBytes;
  }

  /** Roughly the bytes that the link transfers in a round trip. */
  get windowBytes(): number {
    return Math.max(this.frameBytesMax, this.#window.size);
  }

  get overdueMs(): number {
    return this.#window.overdueMs(now);
  }

  write(frame: Buffer, onWritten: () => void = ignore): void {
    this.#window.onSent(frame.length, now);
    this.#stream.write(frame, onWritten);
  }

  /** Notifies the peer that it may also send on this connection. */
  announceListening(): void {
    this.write(encodePeerFrame({ listens: true }));
  }

  /** Asks the peer to close this connection after the data that it has already sent. */
  retire(): void {
    this.isRetiring = true;
    this.write(encodePeerFrame({ retires: true }));
  }

  end(closeStatus?: CloseStatus): void {
    if (this.#isEnded) return;
    this.#stream.end(closeStatus);
    this.closed(closeStatus ?? normalClose);
  }

  closed(closeStatus: CloseStatus): void {
    if (this.#isEnded) return;
    this.#isEnded = true;
    this.#reassembled = undefined;
    this.#events.onClosed(this, closeStatus);
  }

  frame(bytes: Buffer): void {
    if (this.#isEnded) return;
    const frame = this.#decode(bytes);
    if (frame === undefined) return;
    if (frame.messages.length > 0 || frame.compressed.length > 0) this.#deliver(frame);
    else this.#handleControlFrame(frame);
    this.#unackedBytes += bytes.length;
    if (this.#unackedBytes < this.#ackIntervalBytes) return;
    this.#report({ receipt: this.#unackedBytes });
    this.#unackedBytes = 0;
  }

  /** After a loss of bandwidth, the next acknowledgement can be seconds of data away. */
  received(bytes: number): void {
    this.#unreportedBytes += bytes;
    if (this.#unreportedBytes < ackIntervalBytes.min) return;
    if (now() - this.#reportedAt >= reportIntervalMs) this.#report({ receiving: true });
  }

  #report(frame: cache.v1.PeerFrame.$Properties): void {
    if (this.#isEnded || this.isRetiring) return;
    this.#unreportedBytes = 0;
    this.#reportedAt = now();
    this.deliveredAt = this.#reportedAt;
    this.write(encodePeerFrame(frame));
  }

  #decode(bytes: Buffer): cache.v1.PeerFrame | undefined {
    const frame = decodePeerFrame(bytes);
    if (frame === undefined) this.#refuse("malformed frame");
    return frame;
  }

  #deliver(frame: cache.v1.PeerFrame): void {
    if (this.admission !== undefined) this.#events.onFrame(this, frame);
  }

  #handleControlFrame(frame: cache.v1.PeerFrame): void {
    const { part, wholeBytes, receipt, listens, retires } = frame;
    if (part.length > 0) this.#receiveFragment(part, wholeBytes);
    else if (frame.receiptBytes > 0) this.#ackIntervalBytes = frame.receiptBytes;
    else if (receipt > 0 || frame.receiving) this.#receiveReport(receipt);
    else if (listens && this.isBidirectional) {
      this.canSend = true;
      this.#events.onWritable(this);
    } else if (retires && !this.isDialed) {
      // The stream closes once the peer has read to its end. Later messages must wait until then.
      this.isRetiring = true;
      this.#events.onRetired(this);
      this.#stream.end();
    }
  }

  #receiveReport(ackedBytes: number): void {
    this.deliveredAt = now();
    if (ackedBytes > 0 && this.#window.onAck(ackedBytes, this.deliveredAt) && !this.isRetiring) {
      this.write(encodePeerFrame({ receiptBytes: this.#window.stepBytes }));
    }
    this.#events.onWritable(this);
  }

  #receiveFragment(part: Uint8Array, wholeBytes: number): void {
    const filled = this.#reassembledBytes + part.length;
    const isValid =
      wholeBytes === (this.#reassembled?.length ?? wholeBytes) && filled <= wholeBytes;
    if (!isValid || wholeBytes > peerFrameBytesMax) {
      this.#refuse("inconsistent frame fragments");
      return;
    }
    const buffer = this.#reassembled ?? allocateBuffer(wholeBytes);
    buffer.set(part, this.#reassembledBytes);
    const isComplete = filled === wholeBytes;
    this.#reassembled = isComplete ? undefined : buffer;
    this.#reassembledBytes = isComplete ? 0 : filled;
    const frame = isComplete ? this.#decode(buffer) : undefined;
    if (frame !== undefined) this.#deliver(frame);
    if (isComplete) releaseLargeBuffer(buffer.buffer);
  }

  #refuse(details: string): void {
    this.end({ code: status.INVALID_ARGUMENT, details });
  }
}

function allocateBuffer(bytes: number): Buffer {
  if (bytes <= largeBufferBytes) return Buffer.allocUnsafeSlow(bytes);
  return Buffer.from(takeLargeBuffer(bytes), 0, bytes);
}
