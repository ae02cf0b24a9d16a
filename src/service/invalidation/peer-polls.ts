// Sends and serves the polls with which one node reads another's invalidation events. Each poll
// carries its log positions, so a lost message loses no event and the server keeps no session.

import {
  bytes,
  counter,
  flag,
  list,
  message,
  optional,
  struct,
  text,
  union,
  type ValueOf,
} from "../../base/schema.js";
import { after, type Instant } from "../../base/time.js";
import type { CallMethod } from "../../driver/peer-calls.js";
import { slotRange } from "../../model/data-request.js";
import type { Epoch, NodeId, Sequence, ShardId } from "../../model/ids.js";
import type { DataNode } from "../data-node.js";
import { ShardReader, type ShardUpdate } from "./shard-updates.js";
import { type Notification, type ReadPosition, Subscription } from "./subscription.js";

const eventFields = { namespace: text(), sequence: counter<Sequence>() };

/** The events of one shard in a response. */
const shardUpdate = struct({
  shard: counter<ShardId>(),
  epoch: counter<Epoch>(),
  sequence: counter<Sequence>(),
  events: list(
    union({
      key: struct({ ...eventFields, key: bytes }),
      tag: struct({ ...eventFields, tag: text() }),
      namespace: struct(eventFields),
      lost: struct({ after: counter<Sequence>(), sequence: counter<Sequence>() }),
    }),
  ),
  gap: flag,
  slots: optional(slotRange),
  ended: flag,
});
export type PolledUpdate = ValueOf<typeof shardUpdate>;

const pollRequest = message(
  list(
    struct({ shard: counter<ShardId>(), epoch: counter<Epoch>(), sequence: counter<Sequence>() }),
  ),
);
const pollResponse = message(list(shardUpdate));

export type Poll = {
  readonly positions: readonly ReadPosition[];
  /** Whether the node waits for a change, or for the caller's next poll, before it responds. */
  readonly isLong: boolean;
};

type Respond = (updates: readonly PolledUpdate[]) => void;
type HeldPoll = Pick<Poll, "positions"> & { readonly until: Instant; readonly respond: Respond };

const timeoutMs = 1000;
const holdMs = 500;

export class PeerPolls {
  readonly #node: DataNode;
  /** Retained between polls, because a reader caches the names of deleted namespaces. */
  readonly #readers = new Map<ShardId, ShardReader>();
  readonly #held = new Map<NodeId, HeldPoll>();

  constructor(node: DataNode) {
    this.#node = node;
    for (const isLong of [false, true]) {
      node.calls.serve(methodOf(isLong), ({ from, payload, reply }) => {
        const poll = { positions: pollRequest.decode(payload), isLong };
        this.#serve(from, poll, (update) => reply(pollResponse.encode(update)));
      });
    }
    node.onProgress(() => this.#wake());
    node.onTick((now) => {
      for (const [from, { until }] of this.#held) if (until <= now) this.#respond(from);
      for (const shard of this.#readers.keys()) {
        if (node.shard(shard) === undefined) this.#readers.delete(shard);
      }
    });
  }

  /**
   * Polls a node, which may be this one. The response omits the shards that it does not serve.
   * `done` is called once, with undefined if there was no response.
   */
  send(to: NodeId, poll: Poll, done: (updates: readonly PolledUpdate[] | undefined) => void): void {
    const { self, calls, clock } = this.#node;
    if (to === self) this.#serve(to, poll, done);
    else {
      const payload = pollRequest.encode(poll.positions);
      const deadline = after(clock.now(), timeoutMs + (poll.isLong ? holdMs : 0));
      calls.call(
        { to, method: methodOf(poll.isLong), payload, deadline, decode: pollResponse.decode },
        (outcome) => done(outcome.kind === "answered" ? outcome.answer : undefined),
      );
    }
  }

  /**
   * The local events since these positions. The caller is not a subscriber: it does not count
   * against their limit, and receipts do not wait for it.
   */
  read(positions: readonly ReadPosition[]): readonly ShardUpdate[] {
    const updates: ShardUpdate[] = [];
    const send = ({ shards }: Notification): boolean => {
      updates.push(...shards);
      return true;
    };
    const subscriber = { name: "", namespaces: undefined, send };
    const subscription = new Subscription(this.#node, subscriber);
    for (const position of positions) {
      const { shard } = position;
      const reader = this.#readers.get(shard) ?? new ShardReader(shard, "all");
      this.#readers.set(shard, reader);
      subscription.follow(reader, position);
    }
    // A probe also advances the positions past records that invalidate nothing.
    subscription.probe(1);
    return updates;
  }

  #serve(from: NodeId, { positions, isLong }: Poll, respond: Respond): void {
    this.#respond(from);
    if (isLong && !this.#hasChanged(positions)) {
      this.#held.set(from, { positions, respond, until: after(this.#node.clock.now(), holdMs) });
    } else respond(this.read(positions));
  }

  #wake(): void {
    if (this.#held.size === 0) return;
    for (const [from, { positions }] of this.#held) {
      // ⚑ change-ends-long-poll
      if (this.#hasChanged(positions)) this.#respond(from);
    }
  }

  #respond(from: NodeId): void {
    const held = this.#held.get(from);
    this.#held.delete(from);
    held?.respond(this.read(held.positions));
  }

  #hasChanged(positions: readonly ReadPosition[]): boolean {
    return positions.some(({ shard, epoch, sequence }) => {
      const driver = this.#node.shard(shard);
      if (driver === undefined) return false;
      const { replica } = driver;
      return (replica.last() !== sequence || replica.epoch() !== epoch) && driver.mayServe();
    });
  }
}

function methodOf(isLong: boolean): CallMethod {
  return isLong ? "invalidation-long-poll" : "door-news";
}
