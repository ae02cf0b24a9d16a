// All Session streams of one node, whatever carries them.

import type { FrameStream } from "../../stream/frame-stream.js";
import type { Caller } from "../security/guard.js";
import { TurnShare } from "../turn-share.js";
import { type SessionBackend, SessionStream } from "./session-stream.js";
import type { CallContext } from "./unary.js";

export class Sessions {
  readonly #context: CallContext;
  readonly #backend: SessionBackend;
  readonly #streams = new Set<SessionStream>();
  readonly #share = new TurnShare();

  constructor(context: CallContext, backend: SessionBackend) {
    this.#context = context;
    this.#backend = backend;
  }

  accept(stream: FrameStream, caller: Caller): void {
    const session: SessionStream = new SessionStream(stream, caller, {
      context: this.#context,
      backend: this.#backend,
      share: this.#share,
      onClosed: () => this.#streams.delete(session),
    });
    this.#streams.add(session);
  }

  /** Lets every stream answer its running operations, then ends it. */
  finish(): void {
    for (const stream of this.#streams) stream.finish();
  }
}
