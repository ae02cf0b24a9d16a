// Double-buffers the responses of one request stream: the next frame fills while one is being sent.
// A busy stream thus sends few large frames, and an idle one responds immediately.

import { limits } from "../../../model/limits.js";
import type { FrameStream } from "../../../protocol/stream/frame-stream.js";
import { FrameWriter } from "../../../protocol/wire/frame-writer.js";
import type { ClientBuffers } from "../../admission/client-memory.js";

/** The fields of a frame besides its responses. */
export type FrameDeps = { readonly node: string; readonly mapVersion: () => number };

export class OutgoingFrames {
  readonly #stream: FrameStream;
  readonly #envelope: FrameDeps;
  readonly #defer: (work: () => void) => void;
  readonly #onSent: () => void;
  readonly #buffers: ClientBuffers | undefined;
  /** The frame that responses are written to. */
  results = new FrameWriter();
  #sending = new FrameWriter();
  #busy = false;
  #scheduled = false;
  #hasSentHeader = false;

  /** @param onSent called after a frame was sent, when there is room again */
  constructor(
    stream: FrameStream,
    envelope: FrameDeps,
    defer: (work: () => void) => void,
    onSent: () => void,
    buffers?: ClientBuffers,
  ) {
    this.#buffers = buffers;
    this.#defer = defer;
    this.#stream = stream;
    this.#envelope = envelope;
    this.#onSent = onSent;
  }

  /** Whether the response queue is full, so that the stream should stop reading requests. */
  get isFull(): boolean {
    return this.results.length >= limits.sessionReplyBytesMax;
  }

  get isIdle(): boolean {
    return !this.#busy && this.results.length === 0;
  }

  /** Sends the queued responses now, or after the frame that is being sent. */
  send(): void {
    this.#count();
    if (this.#busy || this.results.length === 0) return;
    const frame = this.results;
    frame.uint(0x10, this.#envelope.mapVersion());
    if (!this.#hasSentHeader) {
      this.#hasSentHeader = true;
      frame.uint(0x18, limits.sessionOperationsMax);
      frame.text(0x22, this.#envelope.node);
    }
    this.results = this.#sending;
    this.#sending = frame;
    this.#busy = true;
    this.#stream.write(frame.written, this.#afterWrite);
  }

  /** Sends at the end of this turn, so that its responses share a frame. */
  sendSoon(): void {
    this.#count();
    if (this.#busy || this.#scheduled) return;
    this.#scheduled = true;
    this.#defer(() => {
      this.#scheduled = false;
      this.send();
    });
  }

  #count(): void {
    this.#buffers?.set(this.results.length + this.#sending.length);
  }

  readonly #afterWrite = (): void => {
    this.#busy = false;
    this.#sending.reset();
    this.send();
    this.#onSent();
  };
}
