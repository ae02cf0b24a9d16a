// Sends the requests forwarded to the same node in one turn as one call (PROTOCOL §C1). They stay
// independent: each has its own epoch, identity and response, and one that has to wait at its
// primary does not delay the others, since the response is sent in several parts.
// Hot path: `npm run bench -- mix`.

import { DecodeError, Reader, Writer } from "../base/binary.js";
import { after, type Instant } from "../base/time.js";
import type { CallOutcome, ResendReason } from "../driver/peer-calls.js";
import type { ShardResult } from "../driver/shard/shard-call.js";
import {
  type DataReply,
  type DataRequest,
  dataRequest,
  isRead,
  valueBytesOf,
  waitMsOf,
} from "../model/data-request.js";
import type { NodeId } from "../model/ids.js";
import { limits } from "../model/limits.js";
import type { DataNode } from "./data-node.js";
import { type ForwardResponse, forwardResponseShape, forwardVersion } from "./forward.js";
import type { RequestBatch } from "./request-batch.js";
import type { RequestContext } from "./request-context.js";

const method = "data-batch-10";
/** A request with larger values is not batched. */
const batchedBytesMax = 16 * 1024;
/** Milliseconds by which a batch may time out before one of its requests. */
const deadlineSlackMs = 100;
/** A request with less time remaining is not batched, since the slack would matter. */
const remainingMsMin = 10 * deadlineSlackMs;
const requestsMax = 256;
/** Bytes after which a batch, or a part of its response, is sent. */
const messageBytes = 128 * 1024;
/** Bytes of responses after which the remaining reads of a batch wait for the next turn. */
const turnBytes = 2 * 1024 * 1024;

export type ForwardBatchesOptions<Handle> = {
  /** Called once for each request that was added. */
  readonly onComplete: (handle: Handle, outcome: CallOutcome<ForwardResponse>) => void;
  /** Requests a resend. `conclude` is still called later. */
  readonly resend: (handle: Handle, reason: ResendReason) => void;
  /** Runs another node's requests. */
  readonly newBatch: () => Pick<RequestBatch, "execute" | "end">;
  readonly responseOf: (request: DataRequest, executed: ShardResult) => ForwardResponse;
};

type Batch<Handle> = {
  readonly to: NodeId;
  readonly deadline: Instant;
  readonly writer: Writer;
  /** An entry is undefined once its request has completed. */
  readonly requests: (Handle | undefined)[];
};

type ReceivedRequest = {
  readonly at: number;
  readonly epoch: number;
  readonly request: DataRequest;
};
type ResponsePart = readonly { readonly at: number; readonly response: ForwardResponse }[];

/** Whether a forward needs no deadline, trace or late response of its own. */
export function mayBatch(
  { request, options, isLongRunning }: RequestContext,
  now: Instant,
): boolean {
  if (options.deadline - now < remainingMsMin) return false;
  if (isLongRunning || options.trace !== undefined || request.kind === "load") return false;
  return waitMsOf(request) === 0 && valueBytesOf(request) <= batchedBytesMax;
}

/** @template Handle the caller's handle for a request */
export class ForwardBatches<Handle> {
  readonly #node: DataNode;
  readonly #options: ForwardBatchesOptions<Handle>;
  #open: Batch<Handle>[] = [];
  /** The number of in-flight requests per node. */
  readonly #inFlight = new Map<NodeId, number>();

  constructor(node: DataNode, options: ForwardBatchesOptions<Handle>) {
    this.#node = node;
    this.#options = options;
    node.calls.serve(method, ({ payload, remaining, reply }) => {
      this.#run(decodeRequests(payload), after(node.clock.now(), remaining), reply);
    });
  }

  add(to: NodeId, epoch: number, request: DataRequest, deadline: Instant, handle: Handle): void {
    if ((this.#inFlight.get(to) ?? 0) >= limits.peerCallsMax) {
      this.#options.onComplete(handle, { kind: "unsent" });
      return;
    }
    const batch = this.#batchFor(to, deadline);
    dataRequest.write(batch.writer.varint(epoch), request);
    this.#adjustInFlight(to, 1);
    if (batch.requests.push(handle) < requestsMax && batch.writer.length < messageBytes) return;
    this.#open = this.#open.filter((one) => one !== batch);
    this.#send(batch);
  }

  #adjustInFlight(to: NodeId, change: number): void {
    this.#inFlight.set(to, (this.#inFlight.get(to) ?? 0) + change);
  }

  #batchFor(to: NodeId, deadline: Instant): Batch<Handle> {
    for (const batch of this.#open) {
      const slack = deadline - batch.deadline;
      if (batch.to === to && slack >= 0 && slack <= deadlineSlackMs) return batch;
    }
    const batch = { to, deadline, writer: new Writer().withVersion(forwardVersion), requests: [] };
    if (this.#open.push(batch) === 1) this.#node.timers.soon(this.sendAll);
    return batch;
  }

  /** Sends the open batches now, instead of at the end of the turn. */
  readonly sendAll = (): void => {
    const open = this.#open;
    this.#open = [];
    for (const batch of open) this.#send(batch);
  };

  #send({ to, deadline, writer, requests }: Batch<Handle>): void {
    let pending = requests.length;
    let isResent = false;
    const complete = (at: number, outcome: CallOutcome<ForwardResponse>): void => {
      const handle = requests[at];
      if (handle === undefined) return;
      requests[at] = undefined;
      pending--;
      if (!isResent) this.#adjustInFlight(to, -1);
      this.#options.onComplete(handle, outcome);
    };
    const onResend = (reason: ResendReason): void => {
      if (!isResent) this.#adjustInFlight(to, -pending);
      isResent = true;
      for (const handle of requests) if (handle !== undefined) this.#options.resend(handle, reason);
    };
    const payload = writer.finishPooled();
    const isComplete = (): boolean => pending === 0;
    this.#node.metrics.count("holdfast_forwards_total", pending);
    const decode = decodeResponses;
    // ⚑ slow-reply-is-awaited
    const call = { to, method, payload, deadline, decode, isComplete, onResend } as const;
    this.#node.calls.call(call, (outcome) => {
      if (outcome.kind !== "answered") {
        for (let at = 0; at < requests.length; at++) complete(at, outcome);
      } else
        for (const { at, response } of outcome.answer)
          complete(at, { kind: "answered", answer: response });
    });
  }

  #run(
    requests: readonly ReceivedRequest[],
    deadline: Instant,
    reply: (part: Uint8Array) => void,
  ): void {
    const postponed: ReceivedRequest[] = [];
    let bytes = 0;
    let part: Writer | undefined;
    let isDeferred = false;
    const flush = (): void => {
      bytes += part?.length ?? 0;
      if (part !== undefined) reply(part.finishPooled());
      part = undefined;
    };
    const batch = this.#options.newBatch();
    for (const received of requests) {
      const { at, epoch, request } = received;
      if (bytes >= turnBytes && isRead(request)) {
        postponed.push(received);
        continue;
      }
      batch.execute(request, { deadline, mayForward: false, epoch }, (executed) => {
        const response = this.#options.responseOf(request, executed);
        // Combined with other responses, this one might exceed the message size limit.
        if (response.ok && bytesIn(response.reply) >= messageBytes) flush();
        if (part === undefined && isDeferred) this.#node.timers.soon(flush);
        part ??= new Writer().withVersion(forwardVersion);
        forwardResponseShape.write(part.varint(at), response);
        if (part.length >= messageBytes) flush();
      });
    }
    batch.end();
    isDeferred = true;
    flush();
    if (postponed.length === 0) return;
    this.#node.timers.soon(() => {
      // After the deadline, the sender has given up on this call.
      if (this.#node.clock.now() < deadline) this.#run(postponed, deadline, reply);
    });
  }
}

function bytesIn(reply: DataReply): number {
  if (reply.kind === "scan" || reply.kind === "refused") return messageBytes;
  return reply.kind === "step"
    ? reply.result.length
    : reply.kind === "get"
      ? reply.value.length
      : 0;
}

/** @throws {DecodeError} before any request has run */
function decodeRequests(payload: Uint8Array): ReceivedRequest[] {
  const reader = new Reader(payload).withVersion(forwardVersion);
  const requests: ReceivedRequest[] = [];
  while (reader.remaining > 0) {
    const at = requests.length;
    if (at === requestsMax) throw new DecodeError("too many requests in a batch");
    requests.push({ at, epoch: reader.varint(), request: dataRequest.read(reader) });
  }
  return requests;
}

function decodeResponses(payload: Uint8Array): ResponsePart {
  const reader = new Reader(payload).withVersion(forwardVersion);
  const responses: ResponsePart[number][] = [];
  while (reader.remaining > 0) {
    responses.push({ at: reader.varint(), response: forwardResponseShape.read(reader) });
  }
  return responses;
}
