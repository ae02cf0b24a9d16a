// The interface of a bidirectional frame stream, between two nodes or between the SDK and a node.
// It runs on a raw socket if both ends support that, and on a gRPC call otherwise; its users cannot
// tell which.

import type { status } from "@grpc/grpc-js";

/** Why a stream closed. Both transports use gRPC's status codes. */
export type CloseStatus = {
  readonly code: status;
  readonly details: string;
  /** An encoded cache.v1.Error, if the node sent one. */
  readonly error?: Uint8Array | undefined;
  /** Whether the stream never opened, so that nothing written has left this process. */
  readonly isUnsent?: boolean;
};

/** Replaces "data" for a socket that passes a borrowed buffer and its length. */
export const borrowedEvent = "lent";

export type FrameListener = {
  /** Receives the next frame. Its bytes are valid only during the call. */
  frame(bytes: Buffer): void;
  /**
   * Follows each read.
   * @param isPartial whether it ended within a frame. Only a raw socket reports such reads.
   */
  received?(bytes: number, isPartial: boolean): void;
  /** The caller has half-closed the stream. Only gRPC clients do this. */
  finished?(): void;
  /** Called once, whichever side ended the stream, and never from within one of its methods. */
  closed(closeStatus: CloseStatus): void;
};

export type FrameStream = {
  /** Sets the listener. Call this in the turn in which the stream was created. */
  listen(listener: FrameListener): void;
  /**
   * Sends a frame, in order. The caller must bound its unsent data.
   * @param onWritten called in a later callback, once the frame's bytes may be reused; perhaps
   * never if the stream ends
   */
  write(frame: Buffer, onWritten: () => void): void;
  /** Stops delivering frames until `resume`, which applies backpressure to the sender. */
  pause(): void;
  resume(): void;
  /**
   * Closes the stream. The server side first sends its pending frames and the status; the client
   * side discards everything.
   * @param closeStatus default: OK
   */
  end(closeStatus?: CloseStatus): void;
};
