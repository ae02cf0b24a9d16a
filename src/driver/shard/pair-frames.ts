// Batches the replication messages of all shards by peer, so that each event loop iteration sends
// one frame per peer and gets one acknowledgement. Hot path: `npm run bench -- sdk`.

import { FrameEncoder } from "../../core/replication/codec.js";
import { PendingAck, UnackedFrames } from "../../core/replication/frame-acks.js";
import type { Ack, FrameAck, ReplicationMessage } from "../../core/replication/message.js";
import type { NodeId } from "../../model/ids.js";
import type { Member } from "../../model/shard-map.js";
import type { PeerTransport } from "../../ports/peer-transport.js";

/** A frame is sent before the end of the turn once it reaches this size. */
const frameBytes = 96 * 1024;
/** The maximum number of frame buffers pooled between turns. */
const framesRetainedMax = 8;

/** Both streams between this process and another. */
type Pair = {
  readonly peer: Member;
  readonly unacked: UnackedFrames;
  readonly pendingAcks: PendingAck;
  /** The frame to send at the end of this turn. */
  frame: FrameEncoder | undefined;
};

export class PairFrames {
  readonly #self: Member;
  readonly #transport: Pick<PeerTransport, "send">;
  /** Replication streams to the latest process of each node. */
  readonly #pairs = new Map<NodeId, Pair>();
  /** Pairs with a pending frame. An array, since refilling a Set every turn creates garbage. */
  readonly #sending: Pair[] = [];
  readonly #encoderPool: FrameEncoder[] = [];
  #mayHavePendingAcks = false;

  constructor(self: Member, transport: Pick<PeerTransport, "send">) {
    this.#self = self;
    this.#transport = transport;
  }

  /** Encodes the message immediately, while its borrowed records and items are still valid. */
  readonly add = (to: Member, message: ReplicationMessage): void => {
    const pair = this.#pairWith(to);
    const frame = pair.frame ?? this.#beginFrame(pair);
    frame.add(message);
    if (message.kind === "append") pair.unacked.record(message);
    if (frame.length >= frameBytes) this.#send(pair, frame);
  };

  /** Expands a frame acknowledgement into per-shard acks. */
  expandAck(from: Member, response: FrameAck, onAck: (ack: Ack) => void): void {
    this.#pairWith(from).unacked.expandAck(response, onAck);
  }

  /**
   * Queues a frame's acknowledgement, to be sent with the next frame to that process.
   * @param isUrgent whether the acknowledgement is too urgent to leave to {@link flushAcks}
   */
  queueAck(to: Member, number: number, exceptions: number[] | undefined, isUrgent: boolean): void {
    const pair = this.#pairWith(to);
    if (!pair.pendingAcks.canExtendTo(number))
      this.#send(pair, pair.frame ?? this.#beginFrame(pair));
    pair.pendingAcks.add(number, exceptions);
    this.#mayHavePendingAcks = true;
    if (isUrgent && pair.frame === undefined) this.#beginFrame(pair);
  }

  /** Sends all pending acknowledgements at the end of this turn. */
  flushAcks(): void {
    if (!this.#mayHavePendingAcks) return;
    this.#mayHavePendingAcks = false;
    for (const pair of this.#pairs.values()) {
      if (pair.pendingAcks.isPending && pair.frame === undefined) this.#beginFrame(pair);
    }
  }

  send(): void {
    for (let pair = this.#sending.pop(); pair !== undefined; pair = this.#sending.pop()) {
      const { frame } = pair;
      if (frame === undefined) continue;
      if (frame.length > 0 || pair.pendingAcks.isPending) this.#send(pair, frame);
      pair.frame = undefined;
      if (this.#encoderPool.length < framesRetainedMax) this.#encoderPool.push(frame);
    }
  }

  /** Forgets a removed node. It is no longer a replica, so its acks would not count. */
  forget(node: NodeId): void {
    this.#pairs.delete(node);
  }

  /** A stale incarnation gets a temporary pair, so its responses are ignored. */
  #pairWith(peer: Member): Pair {
    const latest = this.#pairs.get(peer.node);
    // ⚑ ledger-is-of-one-process
    if (latest?.peer.incarnation === peer.incarnation) return latest;
    const pair = {
      peer,
      unacked: new UnackedFrames(),
      pendingAcks: new PendingAck(),
      frame: undefined,
    };
    const isLater = latest === undefined || latest.peer.incarnation < peer.incarnation;
    if (isLater) this.#pairs.set(peer.node, pair);
    return pair;
  }

  #beginFrame(pair: Pair): FrameEncoder {
    pair.frame = this.#encoderPool.pop() ?? new FrameEncoder();
    this.#sending.push(pair);
    return pair.frame;
  }

  #send({ peer, unacked, pendingAcks }: Pair, frame: FrameEncoder): void {
    const payload = frame.finish({
      from: this.#self.incarnation,
      to: peer.incarnation,
      allowance: 1,
      number: unacked.endFrame(),
      answer: pendingAcks.take(),
    });
    this.#transport.send(peer.node, "bulk", { kind: "replication", payload });
    frame.release();
  }
}
