// The interface of a bidirectional frame stream, between two nodes or between the SDK and a node.
// It runs on a raw socket if both ends support that, and on a gRPC call otherwise; its users cannot
// tell which.

import type { status } from "@grpc/grpc-js";

/** Why a stream is over. Both carriers use gRPC's status codes. */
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
  /** Takes the next frame. Its bytes are valid only during the call. */
  frame(bytes: Buffer): void;
  /** The caller sends nothing more, but still listens. Only clients of gRPC do that. */
  finished?(): void;
  /** Called once, whichever side ended the stream, and never from within one of its methods. */
  closed(closeStatus: CloseStatus): void;
};

export type FrameStream = {
  /** Sets the listener. Call it in the turn in which the stream was made. */
  listen(listener: FrameListener): void;
  /**
   * Sends a frame after those before it. The caller bounds what it has written and is not taken.
   * @param taken called in a later callback, once the frame's bytes may be reused; perhaps never if
   * the stream ends
   */
  write(frame: Buffer, taken: () => void): void;
  /** Holds frames back until `resume`. The other side soon has to wait. */
  pause(): void;
  resume(): void;
  /**
   * Ends the stream. The side that accepted it first sends what it has written, and the ending. The
   * side that opened it drops everything.
   * @param closeStatus default: OK
   */
  end(closeStatus?: CloseStatus): void;
};
