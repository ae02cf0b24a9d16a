// Which shards move off a node with a hot key, and to which nodes.
import { expect, it } from "vitest";
import type { ControlState } from "../../../src/core/control/state/control-state.js";
import type { NodeId, ShardId } from "../../../src/model/ids.js";
import {
  type NodeUtilization,
  needsOffload,
  planOffload,
} from "../../../src/service/admin/hot-node-offload.js";

const [hot, idle, busy] = ["n1", "n2", "n3"] as NodeId[] as [NodeId, NodeId, NodeId];

/** Each argument lists a shard's in-sync nodes, primary first. */
function stateOf(...shards: readonly (readonly NodeId[])[]): ControlState {
  const nodes = new Map([hot, idle, busy].map((id) => [id, { id, state: "ACTIVE" }]));
  const records = shards.map((holders, id) => {
    const inSync = holders.map((node) => ({ node, incarnation: 1 }));
    return { id, primary: inSync[0], inSync };
  });
  return { shards: records, nodes } as unknown as ControlState;
}

function workOf(...shards: readonly number[]): Map<NodeId, NodeUtilization> {
  const none = { hot: 0, hotShards: new Set<ShardId>() };
  return new Map([
    [hot, { busy: 0.9, hot: 0.6, hotShards: new Set(shards as ShardId[]) }],
    [idle, { busy: 0.1, ...none }],
    [busy, { busy: 0.8, ...none }],
  ]);
}

const requests = new Map([10, 500, 900, 700].map((count, id) => [id as ShardId, count]));

it("picks the busiest other shard with a replica on a less busy node", () => {
  const state = stateOf([hot, idle], [hot, idle], [hot, busy], [idle, hot]);
  expect(planOffload(hot, state, workOf(0), requests)).toEqual({ shard: 1, from: hot, to: idle });
});

it("skips the hot key's shard and shards without an eligible target", () => {
  const state = stateOf([hot, busy], [hot, idle], [hot], [idle, hot]);
  expect(planOffload(hot, state, workOf(1), requests)).toBeUndefined();
});

it("offloads only a node that is busy because of a hot key", () => {
  const work = { busy: 0.9, hot: 0.6, hotShards: new Set<ShardId>() };
  expect(needsOffload(work)).toBe(true);
  expect(needsOffload({ ...work, busy: 0.4 })).toBe(false);
  expect(needsOffload({ ...work, hot: 0.1 })).toBe(false);
});
