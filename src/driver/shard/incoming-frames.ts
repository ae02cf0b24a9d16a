// Dispatches the messages of a peer's replication frames to local replicas, and determines which
// appends each frame's acknowledgement covers (PROTOCOL §5). Hot path: `npm run bench -- sdk`.

import type { Instant } from "../../base/time.js";
import { decodeFrame } from "../../core/replication/codec.js";
import type { ReplicationMessage } from "../../core/replication/message.js";
import type { FastPathItem } from "../../model/fast-path-item.js";
import type { Incarnation, NodeId, ShardId } from "../../model/ids.js";
import type { Member } from "../../model/shard-map.js";
import type { Clock } from "../../ports/clock.js";
import type { Background } from "../background.js";
import { IncomingSnapshots } from "./incoming-snapshots.js";
import type { PairFrames } from "./pair-frames.js";
import type { ShardDriver } from "./shard-driver.js";

export type IncomingFramesDeps = {
  readonly node: { readonly background: Background; readonly clock: Clock; wake(): void };
  readonly self: Incarnation;
  readonly drivers: ReadonlyMap<ShardId, ShardDriver>;
  readonly frames: PairFrames;
  /** Performs a replica's effects immediately, or at the end of the turn. */
  readonly drain: (driver: ShardDriver) => void;
  readonly drainSoon: (driver: ShardDriver) => void;
};

export class IncomingFrames {
  readonly #deps: IncomingFramesDeps;
  readonly #plainItems: FastPathItem[] = [];
  readonly #snapshots: IncomingSnapshots<ShardDriver>;

  constructor(deps: IncomingFramesDeps) {
    this.#deps = deps;
    const { node, drivers, drainSoon } = deps;
    // A replica may be dropped while its messages are queued.
    const isOpen = (driver: ShardDriver): boolean => drivers.get(driver.shard) === driver;
    this.#snapshots = new IncomingSnapshots<ShardDriver>({
      background: node.background,
      isComplete: ({ replica }) => replica.position().complete,
      deliver: (driver, from, message) => {
        if (isOpen(driver)) driver.receive(from, message, node.clock.now());
      },
      acknowledge: (driver) => {
        if (isOpen(driver)) drainSoon(driver);
        node.wake();
      },
    });
  }

  /** @throws {DecodeError} when the payload is malformed */
  receive(node: NodeId, payload: Uint8Array, now: Instant): void {
    const { self, frames } = this.#deps;
    const frame = decodeFrame(payload, this.#plainItems);
    // The message is for an earlier process of this node (I15).
    if (frame.to !== self) return;
    const from: Member = { node, incarnation: frame.from };
    const { number, answer, messages } = frame;
    if (answer !== undefined)
      frames.expandAck(from, answer, (ack) => this.#dispatch(from, ack, now));
    if (number) this.#dispatchNumbered(from, number, messages, now);
    else for (const message of messages) this.#dispatch(from, message, now);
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
    let isWriteWaiting = false;
    for (const message of messages) {
      if (message.kind !== "append") {
        this.#dispatch(from, message, now);
        continue;
      }
      const driver = this.#recipientOf(from, message);
      driver?.receive(from, message, now);
      const hasWaiters = driver?.replica.isAckAwaited === true;
      // ⚑ response-names-what-was-not-applied
      const isAcked = driver?.replica.coalesceAck(from, message) === true;
      if (isAcked) isAckUrgent ||= hasWaiters;
      else {
        exceptions ??= [];
        exceptions.push(appends);
      }
      isWriteWaiting ||= isAcked && hasWaiters && message.records.length > 0;
      appends++;
      if (driver !== undefined) this.#resume(driver);
    }
    if (isWriteWaiting) this.#deps.node.background.recordRequest(now);
    if (appends === (exceptions?.length ?? 0)) return;
    this.#deps.frames.queueAck(from, number, exceptions, isAckUrgent);
  }

  #dispatch(from: Member, message: ReplicationMessage, now: Instant): void {
    const driver = this.#recipientOf(from, message);
    if (driver === undefined) return;
    driver.receive(from, message, now);
    driver.settleReplies();
    this.#resume(driver);
  }

  /** The replica that receives a message now; undefined if there is none, or it was queued. */
  #recipientOf(from: Member, message: ReplicationMessage): ShardDriver | undefined {
    const driver = this.#deps.drivers.get(message.shard);
    return driver === undefined || this.#snapshots.hold(driver, from, message) ? undefined : driver;
  }

  /** Most messages have no effects, but an idle replica must be rechecked after receiving one. */
  #resume(driver: ShardDriver): void {
    if (driver.replica.isAckAwaited) this.#deps.drain(driver);
    else if (driver.skipsTicks || driver.replica.isBusy) this.#deps.drainSoon(driver);
  }
}
