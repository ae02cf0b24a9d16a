// Dispatches the messages of a peer's replication frames to local replicas, and determines which
// appends each frame's acknowledgement covers (PROTOCOL §5). Hot path: bench:sdk.

import type { Instant } from "../../base/time.js";
import type { Allowances } from "../../compat/allowances.js";
import type { Incarnation, NodeId, ShardId } from "../../model/ids.js";
import type { PlainItem } from "../../model/plain-item.js";
import type { Member } from "../../model/shard-map.js";
import { decodeFrame, type OnDropped } from "../../replication/codec.js";
import type { ReplicationMessage } from "../../replication/message.js";
import type { PairFrames } from "./pair-frames.js";
import type { ShardDriver } from "./shard-driver.js";

export type IncomingFramesDeps = {
  readonly self: Incarnation;
  readonly drivers: ReadonlyMap<ShardId, ShardDriver>;
  readonly frames: PairFrames;
  readonly allowances: Allowances;
  /** Performs a replica's effects immediately, or at the end of the turn. */
  readonly drain: (driver: ShardDriver) => void;
  readonly drainSoon: (driver: ShardDriver) => void;
  readonly onDropped: OnDropped;
};

export class IncomingFrames {
  readonly #deps: IncomingFramesDeps;
  readonly #plainItems: PlainItem[] = [];

  constructor(deps: IncomingFramesDeps) {
    this.#deps = deps;
  }

  /** @throws {DecodeError} when the payload is malformed */
  receive(node: NodeId, payload: Uint8Array, now: Instant): void {
    const { self, frames, allowances, onDropped } = this.#deps;
    const frame = decodeFrame(payload, this.#plainItems, onDropped);
    // The message is for an earlier process of this node (I15).
    if (frame.to !== self) return;
    const from: Member = { node, incarnation: frame.from };
    // ⚑ memory-of-replicas
    allowances.update(node, frame.allowance);
    const { number, answer, messages } = frame;
    if (answer !== undefined)
      frames.expandAck(from, answer, (ack) => this.#dispatch(from, ack, now));
    if (number) this.#dispatchNumbered(from, number, messages, now);
    else for (const message of messages) this.#dispatch(from, message, now);
    // Send acknowledgements before the end of the turn, since clients are waiting for them.
    frames.send();
  }

  /** Processes a numbered frame, whose appends share one acknowledgement. */
  #dispatchNumbered(
    from: Member,
    number: number,
    messages: readonly ReplicationMessage[],
    now: Instant,
  ): void {
    let exceptions: number[] | undefined;
    let appends = 0;
    let isAckUrgent = false;
    for (const message of messages) {
      if (message.kind !== "append") {
        this.#dispatch(from, message, now);
        continue;
      }
      const driver = this.#deps.drivers.get(message.shard);
      driver?.receive(from, message, now);
      const hasWaiters = driver?.replica.isAckAwaited === true;
      // ⚑ response-names-what-was-not-applied
      const isAcked = driver?.replica.coalesceAck(from, message) === true;
      if (isAcked) isAckUrgent ||= hasWaiters;
      else {
        exceptions ??= [];
        exceptions.push(appends);
      }
      appends++;
      if (driver !== undefined) this.#resume(driver);
    }
    if (appends === (exceptions?.length ?? 0)) return;
    this.#deps.frames.queueAck(from, number, exceptions, isAckUrgent);
  }

  #dispatch(from: Member, message: ReplicationMessage, now: Instant): void {
    const driver = this.#deps.drivers.get(message.shard);
    if (driver === undefined) return;
    driver.receive(from, message, now);
    driver.settleReplies();
    this.#resume(driver);
  }

  /** Most messages have no effects, but an idle replica must be rechecked after receiving one. */
  #resume(driver: ShardDriver): void {
    if (driver.replica.isAckAwaited) this.#deps.drain(driver);
    else if (driver.skipsTicks || driver.replica.isBusy) this.#deps.drainSoon(driver);
  }
}
