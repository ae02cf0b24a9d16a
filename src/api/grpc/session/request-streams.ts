// Tracks all request streams of a node, over gRPC or raw sockets, so that they share one time
// budget and can be drained at shutdown.

import type { FrameStream } from "../../../protocol/stream/frame-stream.js";
import type { ClientBuffers } from "../../admission/client-memory.js";
import type { ConnectedClient } from "../../admission/connected-clients.js";
import type { Caller } from "../../admission/guard.js";
import { TurnBudget } from "../../admission/turn-budget.js";
import type { CallContext } from "../unary.js";
import { RequestStream, type RequestStreamBackend } from "./request-stream.js";

export class RequestStreams {
  readonly #context: CallContext;
  readonly #backend: RequestStreamBackend;
  readonly #streams = new Set<RequestStream>();
  readonly #share = new TurnBudget();

  constructor(context: CallContext, backend: RequestStreamBackend) {
    this.#context = context;
    this.#backend = backend;
  }

  /** @returns a function that ends the stream once its pending operations have responses */
  accept(
    stream: FrameStream,
    caller: Caller,
    client: ConnectedClient | undefined,
    buffers?: ClientBuffers,
  ): () => void {
    const requests: RequestStream = new RequestStream(stream, caller, {
      client,
      buffers,
      context: this.#context,
      backend: this.#backend,
      defer: (work) => void setImmediate(work),
      share: this.#share,
      onClosed: () => {
        buffers?.close();
        this.#streams.delete(requests);
      },
    });
    this.#streams.add(requests);
    return () => requests.finish();
  }

  get isEmpty(): boolean {
    return this.#streams.size === 0;
  }

  /** Closes each stream once its running operations have completed. */
  finish(): void {
    for (const stream of this.#streams) stream.finish();
  }
}
