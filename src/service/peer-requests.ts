// Serves the data requests that other nodes forward to this one, and cancels those that are blocked
// when their callers disconnect.

import { emptyBytes } from "../base/bytes.js";
import { counter, message, struct, text } from "../base/schema.js";
import { after } from "../base/time.js";
import type { Respond, ShardResult } from "../driver/shard/shard-call.js";
import { type DataRequest, waitMsOf } from "../model/data-request.js";
import type { ClientId, NodeId, ShardId } from "../model/ids.js";
import type { DataNode } from "./data-node.js";
import { type ForwardResponse, forwardRequest, forwardResponse } from "./forward.js";
import type { ExecuteOptions, Forward } from "./request-context.js";
import { shardRecordOf } from "./request-errors.js";
import { WaitingPeers } from "./waiting-peers.js";

/** Identifies a step that is blocked at a shard's primary. */
const cancelRequest = message(
  struct({ shard: counter<ShardId>(), clientId: text<ClientId>(), requestSeq: counter() }),
);

/** A no-op cancellation, used as a probe. */
const probeRequest = cancelRequest.encode({
  shard: 0 as ShardId,
  clientId: "" as ClientId,
  requestSeq: 0,
});

type Router = {
  execute(request: DataRequest, options: ExecuteOptions, respond: Respond): void;
  /** Releases anything granted by a response that cannot be delivered. */
  abandon(request: DataRequest, executed: ShardResult): void;
};

export class PeerRequests {
  readonly #node: DataNode;
  readonly #router: Router;
  readonly #waiting: WaitingPeers;

  constructor(node: DataNode, router: Router) {
    this.#node = node;
    this.#router = router;
    this.#waiting = new WaitingPeers(node, (to, onReply) =>
      sendCancel(node, to, probeRequest, onReply),
    );
    this.#serve();
    this.#serveCancellations();
  }

  #serve(): void {
    const node = this.#node;
    node.calls.serve("data-10", (call) => {
      const forward = forwardRequest.decode(call.payload);
      const deadline = after(node.clock.now(), call.remaining);
      const { epoch, trace } = forward;
      const isBlocking = waitMsOf(forward.request) > 0;
      const process = isBlocking ? node.processOf(call.from) : undefined;
      const mayConsume = isBlocking && forward.request.kind === "step" && !forward.request.isRead;
      const wait = mayConsume ? this.#waiting.begin(call.from) : undefined;
      // A result delivered to a process that has exited would be lost.
      const isAwaited = (): boolean => {
        // ⚑ silent-node-takes-nothing
        if (wait?.isSilent() === true) return false;
        return process === undefined || node.processOf(call.from) === process;
      };
      const options = { deadline, mayForward: false, epoch, trace, isAwaited };
      this.#router.execute(forward.request, options, (executed) => {
        wait?.end();
        // The forwarder has given up.
        if (node.clock.now() >= deadline) this.#router.abandon(forward.request, executed);
        call.reply(forwardResponse.encodePooled(this.responseOf(forward.request, executed)));
      });
    });
  }

  responseOf(request: DataRequest, executed: ShardResult): ForwardResponse {
    return executed.ok
      ? executed
      : { shard: shardRecordOf(this.#node.map(), request), ...executed };
  }

  /** Cancels blocked requests whose callers have disconnected from other nodes. */
  #serveCancellations(): void {
    this.#node.calls.serve("end-wait", ({ payload, reply }) => {
      const { shard, ...identity } = cancelRequest.decode(payload);
      this.#node.shard(shard)?.endWait(identity);
      reply(emptyBytes);
    });
  }
}

/** Cancels a disconnected caller's blocked step, so that it consumes no other waiter's element. */
export function cancelForwardedWait(node: DataNode, { context, shard, to }: Forward): void {
  const { request, done } = context;
  if (done || request.kind !== "step" || request.identity === undefined) return;
  sendCancel(node, to, cancelRequest.encode({ shard, ...request.identity }));
}

function sendCancel(node: DataNode, to: NodeId, payload: Uint8Array, onReply?: () => void): void {
  const deadline = after(node.clock.now(), node.state.settings.leaseMs);
  const call = { to, method: "end-wait", payload, deadline, decode: () => undefined } as const;
  node.calls.call(call, ({ kind }) => {
    if (kind === "answered") onReply?.();
  });
}
