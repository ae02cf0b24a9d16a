// Buffers calls and streams until their connection is verified to reach the right cluster. Nothing
// is sent before that, so a failure is known to have had no effect.

import { type ChannelInterface, type Deadline, type Metadata, status } from "@grpc/grpc-js";
import type {
  CloseStatus,
  FrameListener,
  FrameStream,
} from "../../protocol/stream/frame-stream.js";
import { statusOf } from "../../protocol/stream/grpc-stream.js";
import { unsentCloseStatus } from "../../protocol/stream/unsent.js";

/** A low-level grpc-js call, which carries serialized messages. */
export type RawCall = ReturnType<ChannelInterface["createCall"]>;
type Listener = Parameters<RawCall["start"]>[1];

/** The longest delay that a Node.js timer supports. */
const timerMsMax = 2 ** 31 - 1;

export class BufferedCall implements RawCall {
  #call: RawCall | undefined;
  /** A gRPC stream writes its next message only after the previous write's callback. */
  #queued: ((call: RawCall) => void)[] = [];
  #listener: Listener | undefined;
  #headers: Metadata | undefined;
  #isClosed = false;
  readonly #timer: NodeJS.Timeout | undefined;

  constructor(deadline: Deadline) {
    const ms = Number(deadline) - Date.now();
    const onTimeout = (): void =>
      this.fail(unsentCloseStatus("no connection", status.DEADLINE_EXCEEDED));
    if (ms <= timerMsMax) this.#timer = setTimeout(onTimeout, ms);
  }

  /**
   * Starts the real call, unless this one has ended meanwhile.
   * @param headers added to the caller's own
   */
  release(open: () => RawCall, headers: Readonly<Record<string, string>> = {}): void {
    if (this.#isClosed) return;
    for (const [name, value] of Object.entries(headers)) this.#headers?.set(name, value);
    const call = open();
    clearTimeout(this.#timer);
    this.#call = call;
    for (const step of this.#queued.splice(0)) step(call);
  }

  fail(closeStatus: CloseStatus): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#queued = [];
    clearTimeout(this.#timer);
    process.nextTick(() => this.#listener?.onReceiveStatus(statusOf(closeStatus)));
  }

  cancelWithStatus(code: status, details: string): void {
    if (this.#call === undefined) this.fail({ code, details });
    else this.#call.cancelWithStatus(code, details);
  }

  start(metadata: Metadata, listener: Listener): void {
    this.#listener = listener;
    this.#headers = metadata;
    this.#runOrQueue((call) => call.start(metadata, listener));
  }

  sendMessageWithContext(...args: Parameters<RawCall["sendMessageWithContext"]>): void {
    this.#runOrQueue((call) => call.sendMessageWithContext(...args));
  }

  startRead(): void {
    this.#runOrQueue((call) => call.startRead());
  }

  halfClose(): void {
    this.#runOrQueue((call) => call.halfClose());
  }

  setCredentials(...args: Parameters<RawCall["setCredentials"]>): void {
    this.#runOrQueue((call) => call.setCredentials(...args));
  }

  getPeer(): string {
    return this.#call?.getPeer() ?? "unknown";
  }

  getCallNumber(): number {
    return this.#call?.getCallNumber() ?? -1;
  }

  getAuthContext(): ReturnType<RawCall["getAuthContext"]> {
    return this.#call?.getAuthContext() ?? null;
  }

  #runOrQueue(step: (call: RawCall) => void): void {
    if (this.#call !== undefined) step(this.#call);
    else if (!this.#isClosed) this.#queued.push(step);
  }
}

export class BufferedStream implements FrameStream {
  readonly #onClosed: () => void;
  #stream: FrameStream | undefined;
  #listener: FrameListener | undefined;
  /** The writer is responsible for bounding its unsent data. */
  #queued: ((stream: FrameStream) => void)[] = [];
  #isClosed = false;

  constructor(onClosed: () => void) {
    this.#onClosed = onClosed;
  }

  get isOpen(): boolean {
    return this.#stream !== undefined;
  }

  /** Opens the real stream, unless this one has ended meanwhile. */
  release(open: () => FrameStream): void {
    if (this.#isClosed) return;
    const stream = open();
    this.#stream = stream;
    stream.listen({
      frame: (bytes) => this.#listener?.frame(bytes),
      received: (bytes, isPartial) => this.#listener?.received?.(bytes, isPartial),
      closed: (closeStatus) => this.#handleClose(closeStatus),
    });
    for (const step of this.#queued.splice(0)) step(stream);
  }

  fail(closeStatus: CloseStatus): void {
    this.#handleClose(closeStatus);
  }

  listen(listener: FrameListener): void {
    this.#listener = listener;
  }

  write(frame: Buffer, onWritten: () => void): void {
    if (this.#stream !== undefined) this.#stream.write(frame, onWritten);
    else this.#runOrQueue((stream) => stream.write(frame, onWritten));
  }

  pause(): void {
    this.#runOrQueue((stream) => stream.pause());
  }

  resume(): void {
    this.#runOrQueue((stream) => stream.resume());
  }

  end(): void {
    if (this.#stream !== undefined) this.#stream.end();
    else {
      const closeStatus = unsentCloseStatus("the stream was closed");
      process.nextTick(() => this.#handleClose(closeStatus));
      this.#isClosed = true;
    }
  }

  #runOrQueue(step: (stream: FrameStream) => void): void {
    if (this.#stream !== undefined) step(this.#stream);
    else if (!this.#isClosed) this.#queued.push(step);
  }

  #handleClose(closeStatus: CloseStatus): void {
    const listener = this.#listener;
    this.#isClosed = true;
    this.#listener = undefined;
    this.#queued = [];
    this.#onClosed();
    listener?.closed(closeStatus);
  }
}
