// A node as the coordinator sees it: the real lease holder and takeover waits, and just enough of a
// replica to answer position queries, release shards and drop replicas.
import { Random } from "../../../../src/base/random.js";
import type { Instant } from "../../../../src/base/time.js";
import type { Register } from "../../../../src/core/control/commands/command.js";
import { LeaseHolder } from "../../../../src/core/control/lease/holder.js";
import type {
  Heartbeat,
  LeaseMessage,
  PositionResponse,
  ReleasedShard,
} from "../../../../src/core/control/lease/message.js";
import { TakeoverWaits } from "../../../../src/core/control/lease/takeover.js";
import { Origins } from "../../../../src/core/control/origin/origins.js";
import type { ControlState } from "../../../../src/core/control/state/control-state.js";
import {
  type Epoch,
  type Incarnation,
  incarnation,
  type NodeId,
  type Sequence,
  type ShardId,
  storeId,
} from "../../../../src/model/ids.js";
import { defaultSettings } from "../../../../src/model/settings.js";
import { hasMember, type Member, type Shard, sameMember } from "../../../../src/model/shard-map.js";

export class FakeNode {
  readonly id: NodeId;
  readonly #storeId: string;
  readonly #region: string;
  readonly #memoryBytes: number;
  readonly #bootId: string;
  member: Member;
  leaseHolder: LeaseHolder;
  readonly waits = new TakeoverWaits(defaultSettings);
  readonly origins = new Origins(new Random(1));
  alive = true;
  /** Whether its heartbeats are sent, and whether the leader's messages arrive. */
  canSend = true;
  canReceive = true;
  reportsPositions = true;
  /** Overrides the tail epoch that its replicas report. Default: the shard's current epoch. */
  tailEpoch: Epoch | undefined;
  releases = true;
  leaving = false;
  lagMs = 0;
  /** Wall clock minus monotonic clock. */
  wallShift = 0;
  /** Reported instead of the true state hash. */
  wrongHash: number | undefined;
  /** Reported instead of the applied index. */
  namespacesVersion: number | undefined;
  /** The last sequence of each replica, where it differs from 100. */
  readonly positions = new Map<ShardId, number>();
  #released: ReleasedShard[] = [];
  readonly #dropped: { readonly shard: ShardId; readonly epoch: Epoch; readonly member: Member }[] =
    [];
  readonly #primaryEpochs = new Map<ShardId, Epoch>();

  constructor(options: {
    id: NodeId;
    storeId: string;
    boot: number;
    memoryMb?: number;
    region?: string;
  }) {
    this.id = options.id;
    this.#region = options.region ?? "";
    this.#memoryBytes = (options.memoryMb ?? 1024) * 2 ** 20;
    this.#storeId = options.storeId;
    this.#bootId = `${options.id}-${options.boot}`;
    this.member = { node: options.id, incarnation: 0 as Incarnation };
    this.leaseHolder = new LeaseHolder({ self: this.member, settings: defaultSettings });
  }

  registration(): Register {
    return {
      kind: "register",
      node: this.id,
      storeId: storeId(this.#storeId),
      bootId: this.#bootId,
      address: `${this.id}:1`,
      httpAddress: "",
      region: this.#region,
      zone: "",
      memoryBytes: this.#memoryBytes,
    };
  }

  onRegistered(state: ControlState, value: number, now: Instant): void {
    this.member = { node: this.id, incarnation: incarnation(value) };
    const { settings } = state;
    this.leaseHolder = new LeaseHolder({ self: this.member, settings });
    this.waits.changeSettings(settings);
    this.onApplied(state, now);
  }

  onApplied(state: ControlState, now: Instant): void {
    if (!this.alive) return;
    this.origins.reconfigure(state, now);
    for (const shard of state.shards) {
      if (sameMember(shard.primary, this.member)) {
        if (this.#primaryEpochs.get(shard.id) === shard.epoch) continue;
        this.#primaryEpochs.set(shard.id, shard.epoch);
        this.waits.begin(shard, now);
        this.leaseHolder.expedite();
      } else if (this.#primaryEpochs.delete(shard.id)) {
        this.waits.remove(shard.id);
      }
    }
    this.#released = this.#released.filter((one) => state.shards[one.shard]?.epoch === one.epoch);
  }

  heartbeat(
    now: Instant,
    state: ControlState,
    hashOf: (state: ControlState) => number,
  ): Heartbeat | undefined {
    if (!this.alive || !this.canSend || !this.leaseHolder.isHeartbeatDue(now)) return undefined;
    return this.leaseHolder.nextHeartbeat({
      now,
      wall: now + this.wallShift,
      lagMs: this.lagMs,
      content: {
        appliedIndex: state.appliedIndex,
        stateHash: this.wrongHash ?? hashOf(state),
        mapVersion: state.mapVersion,
        reports: state.shards
          .filter((shard) => sameMember(shard.primary, this.member))
          .map(({ id, epoch }) => ({
            shard: id,
            epoch,
            namespacesVersion: this.namespacesVersion ?? state.appliedIndex,
          })),
        released: this.#released,
        leaving: this.leaving,
        lagging: false,
        origins: this.origins.report(now),
      },
    });
  }

  receive(message: LeaseMessage, state: ControlState, now: Instant): PositionResponse | undefined {
    if (!this.alive) return undefined;
    switch (message.kind) {
      case "confirmation":
        if (this.leaseHolder.confirm(message, now, now + this.wallShift) !== "foreign") {
          const { heartbeatSeq, origins = [] } = message;
          this.origins.applyGrants(heartbeatSeq, origins, { settings: state.settings, now });
        }
        for (const wait of message.serveAfter) this.waits.shorten(wait, now);
        return undefined;
      case "position-query":
        if (!this.reportsPositions) return undefined;
        return {
          kind: "position-answer",
          term: message.term,
          round: message.round,
          incarnation: this.member.incarnation,
          answers: message.shards
            .filter(({ shard }) => {
              const { inSync = [], followers = [] } = state.shards[shard] ?? {};
              return hasMember([...inSync, ...followers], this.member);
            })
            .map(({ shard, epoch }) => ({
              shard,
              epoch,
              tailEpoch: this.tailEpoch ?? epoch,
              position: (this.positions.get(shard) ?? 100) as Sequence,
              staged: false,
            })),
        };
      case "release-request":
        for (const item of message.items) this.#release(item, state, now);
        return undefined;
      case "drop-request":
        this.#dropped.push(...message.items);
        return undefined;
      default:
        return undefined;
    }
  }

  serves(shard: Shard, state: ControlState, now: Instant): boolean {
    const at = { shard: shard.id, epoch: shard.epoch };
    return (
      this.alive &&
      sameMember(shard.primary, this.member) &&
      this.leaseHolder.isHeld({ now, wall: now + this.wallShift, mapVersion: state.mapVersion }) &&
      this.waits.isOver(at, now) &&
      !this.#released.some((one) => one.shard === shard.id && one.epoch === shard.epoch)
    );
  }

  hasDropRequest(shard: Shard, member: Member): boolean {
    return this.#dropped.some(
      (one) =>
        one.shard === shard.id && one.epoch === shard.epoch && sameMember(one.member, member),
    );
  }

  #release(
    item: { shard: ShardId; epoch: Epoch; operation: number },
    state: ControlState,
    now: Instant,
  ): void {
    const shard = state.shards[item.shard];
    const isRequested = shard?.epoch === item.epoch && shard.pendingOp === item.operation;
    if (!this.releases || !isRequested || !this.waits.isOver(item, now)) return;
    if (this.#released.some((one) => one.operation === item.operation)) return;
    const { shard: id, epoch, operation } = item;
    this.#released.push({ shard: id, epoch, operation, lastSequence: 100 as Sequence });
    this.leaseHolder.expedite();
  }
}
