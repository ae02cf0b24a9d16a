// Collects the hot keys of all nodes for operators.

import {
  bytes,
  counter,
  flag,
  list,
  message,
  struct,
  text,
  type ValueOf,
} from "../../base/schema.js";
import { after, earlier, type Instant } from "../../base/time.js";
import type { NodeDriver } from "../../driver/node.js";
import { type NodeId, nodeName, type ShardId } from "../../model/ids.js";
import { slotOf } from "../../model/slot.js";
import { SingleSlotNamespaces } from "../single-slot-namespaces.js";
import type { AdminService } from "./admin-service.js";
import type { StateAge } from "./control-reader.js";
import { queryNodes } from "./query-nodes.js";

/** Mirrors HotKey in admin.proto. */
const report = struct({
  namespace: text(),
  key: bytes,
  shard: counter<ShardId>(),
  node: nodeName,
  weightPermille: counter(),
  /** The weight excluding near cache hits. */
  loadPermille: counter(),
  reads: counter(),
  nearReads: counter(),
  writes: counter(),
  bytes: counter(),
  sinceMs: counter(),
  keptNear: flag,
});
export type HotKeyReport = ValueOf<typeof report>;
const hotKeysResponse = message(
  struct({
    /** The node's utilization over the last second. */
    busyPermille: counter(),
    keys: list(report),
  }),
);

export type ClusterHotKeys = {
  /** The heaviest first. */
  readonly keys: readonly HotKeyReport[];
  /** The utilization of each responding node, from 0 to 1. */
  readonly busy: ReadonlyMap<NodeId, number>;
  readonly silent: readonly NodeId[];
  readonly asOf: StateAge;
};

/** The response timeout for other nodes. */
const responseTimeoutMs = 1000;

export class HotKeyReports {
  readonly #node: NodeDriver;
  readonly #admin: Pick<AdminService, "read">;

  constructor(options: {
    readonly node: NodeDriver;
    readonly admin: Pick<AdminService, "read">;
  }) {
    this.#node = options.node;
    this.#admin = options.admin;
    this.#node.calls.serve("hot-keys", ({ payload, reply }) => {
      const busyPermille = Math.round(1000 * this.#node.hotKeys.busy);
      reply(hotKeysResponse.encode({ busyPermille, keys: this.#localReport(payload.length > 0) }));
    });
  }

  /** Queries all nodes and responds within about a second. */
  query(deadline: Instant, respond: (response: ClusterHotKeys) => void, isBusiest = false): void {
    this.#admin.read(deadline, (state, asOf) => {
      const { self, calls, options } = this.#node;
      const others = [...state.nodes.values()]
        .filter((node) => node.id !== self && node.state !== "GONE")
        .map((node) => node.id);
      const keys = [...this.#localReport(isBusiest)];
      const busy = new Map([[self, this.#node.hotKeys.busy]]);
      const request = {
        method: "hot-keys",
        payload: new Uint8Array(isBusiest ? 1 : 0),
        deadline: earlier(deadline, after(options.ports.clock.now(), responseTimeoutMs)),
        decode: hotKeysResponse.decode,
      } as const;
      queryNodes(calls, others, request, {
        onResponse: (from, response) => {
          keys.push(...response.keys);
          busy.set(from, response.busyPermille / 1000);
        },
        done: (silent) => {
          keys.sort((a, b) => b.weightPermille - a.weightPermille);
          respond({ keys, busy, silent, asOf });
        },
      });
    });
  }

  #localReport(isBusiest: boolean): readonly HotKeyReport[] {
    const { self, hotKeys, options } = this.#node;
    const now = options.ports.clock.now();
    const map = this.#node.map();
    const slots = new SingleSlotNamespaces(() => this.#node.state.namespaces);
    return (isBusiest ? hotKeys.busiest(now) : hotKeys.list).map((one) => ({
      namespace: one.namespace,
      key: slots.clientKey(one.namespace, one.key),
      shard: map.shards[map.slotTable[slotOf(one.key)] ?? -1]?.id ?? (0 as ShardId),
      node: self,
      weightPermille: Math.round(1000 * one.weight),
      loadPermille: Math.round(1000 * one.load),
      reads: Math.round(one.reads),
      nearReads: Math.round(one.nearReads),
      writes: Math.round(one.writes),
      bytes: Math.round(one.bytes),
      sinceMs: Math.round(now - one.since),
      keptNear: one.isKept,
    }));
  }
}
