// Resharding during other faults: replica moves, draining and reactivating nodes, rebalancing, and
// cancelling these midway.

import type { Random } from "../../../src/base/random.js";
import { instant } from "../../../src/base/time.js";
import { isInProgress } from "../../../src/core/control/state/operation.js";
import type { AdminChangeOptions } from "../../../src/service/admin/admin-service.js";
import type { SimCluster } from "../../world/sim/sim-cluster.js";
import type { RunningNode, SimNode } from "../../world/sim/sim-node.js";
import { anyNode, type FaultTarget, type Injected, nothingToUndo } from "./fault.js";

/** How long an operator waits for a response, in milliseconds. */
const timeoutMs = 3000;
/** Pauses between two commands of a storm, in true milliseconds. */
const stormEveryMs = [30, 100, 300, 1000];
/** Pause between two attempts to cancel a drain, in true milliseconds. */
const retryMs = 300;

/** Sends a request to a node and does not wait for the response. */
function sendAdmin(
  node: SimNode,
  work: (running: RunningNode, options: AdminChangeOptions) => void,
): boolean {
  const { running } = node;
  if (running === undefined) return false;
  running.process.run("client", () => {
    const deadline = instant(running.clock.now() + timeoutMs);
    work(running, { requestId: "", basisIndex: 0, deadline });
  });
  return true;
}

/** Moves a random shard's replica between random nodes. */
export function moveShard(context: FaultTarget): Injected {
  const { cluster, random } = context;
  const shard = random.between(0, cluster.shardCount - 1);
  const names = [...cluster.nodes.keys()];
  const from = random.chance(0.6) ? "" : random.pick(names);
  const to = random.pick(names);
  const request = { shard, from, to, reason: "the suite asks" };
  const isSent = sendAdmin(anyNode(context), ({ resharding }, options) => {
    resharding.moveShard(request, options, () => undefined);
  });
  return isSent ? { whom: `shard ${shard} to ${to}`, undo: nothingToUndo } : undefined;
}

/** The most shards that a run may add: each costs the checkers time. */
const splitsMax = 6;

/** Splits a random shard at a random slot. */
export function splitShard(context: FaultTarget): Injected {
  const { cluster, random } = context;
  const shard = random.between(0, cluster.shardCount - 1);
  if (cluster.shardCount >= cluster.knobs.shards + splitsMax) return undefined;
  const slots = cluster.control.newest.shards[shard]?.slots;
  if (slots === undefined || slots.lo === slots.hi) return undefined;
  const at = random.chance(0.5) ? undefined : random.between(slots.lo + 1, slots.hi);
  const request = { shard, at, reason: "the suite asks" };
  const isSent = sendAdmin(anyNode(context), ({ resharding }, options) => {
    resharding.splitShard(request, options, () => undefined);
  });
  return isSent ? { whom: `shard ${shard}`, undo: nothingToUndo } : undefined;
}

/** Merges a random shard with the one above it, or splits the only one. */
export function mergeShards(context: FaultTarget): Injected {
  const { cluster, random } = context;
  const { shards } = cluster.control.newest;
  const upper = shards.filter(({ slots }) => slots.lo > 0);
  if (upper.length === 0) return splitShard(context);
  const { id: other, slots } = random.pick(upper);
  const shard = shards.findIndex((one) => one.slots.hi + 1 === slots.lo);
  const request = { shard, other, reason: "the suite asks" };
  const isSent = sendAdmin(anyNode(context), ({ resharding }, options) => {
    resharding.mergeShards(request, options, () => undefined);
  });
  return isSent ? { whom: `shards ${shard} and ${other}`, undo: nothingToUndo } : undefined;
}

/** Each merge costs the checkers time, too. */
const mergeStormSteps = 4;

/** Merges and splits in turn, so that ids are freed and used again. */
export function mergeStorm(context: FaultTarget): Injected {
  const { cluster, random } = context;
  const every = random.pick(stormEveryMs);
  let left = mergeStormSteps;
  const step = (): void => {
    if (left-- <= 0) return;
    const mergeChance = cluster.shardCount > cluster.knobs.shards ? 0.7 : 0.4;
    if (random.chance(0.03)) cancelSome(context);
    else if (random.chance(mergeChance)) mergeShards(context);
    else splitShard(context);
    cluster.scheduler.after(every * (0.5 + random.float()), step);
  };
  step();
  const undo = (): void => {
    left = 0;
  };
  return { whom: `every ${every} ms`, undo };
}

/** Drains a node, then cancels the drain regardless of its progress. */
export function drainNode(context: FaultTarget, node: SimNode): Injected {
  const request = { node: node.id, reason: "the suite asks" };
  const isSent = sendAdmin(anyNode(context), ({ resharding }, options) => {
    resharding.drainNode(request, options, () => undefined);
  });
  if (!isSent) return undefined;
  return { whom: node.id, undo: () => cancelDrain(context.cluster, context.random, node) };
}

/**
 * Cancels a node's drain repeatedly until the control state shows it, and as long as the request to
 * drain it may still be in flight: a node left draining would never be healthy again.
 */
function cancelDrain(
  cluster: SimCluster,
  random: Random,
  node: SimNode,
  until = cluster.now + 2 * timeoutMs,
): void {
  const record = cluster.control.newest.nodes.get(node.id);
  // Even if it is fenced by now: its drain would continue when it comes back.
  const isDraining =
    record !== undefined && (record.drained || (record.state === "DRAINING" && !record.resting));
  if (isDraining) {
    const member = { node: node.id, incarnation: record.incarnation };
    const change = { state: "ACTIVE", resting: false, reason: "the suite takes it back" } as const;
    sendAdmin(random.pick([...cluster.nodes.values()]), ({ admin }, options) => {
      admin.change({ kind: "set-node-state", node: member, ...change }, options, () => undefined);
    });
  }
  // A process that is paused handles the request only when it continues.
  const isPaused = [...cluster.nodes.values()].some(({ running }) => running?.process.paused);
  const last = isPaused ? cluster.now + 2 * timeoutMs : until;
  if (!isDraining && cluster.now >= last && isLogSettled(cluster)) return;
  cluster.scheduler.after(retryMs, () => cancelDrain(cluster, random, node, last));
}

/** Until the Raft log is settled, a request can still commit, however long ago it timed out. */
function isLogSettled(cluster: SimCluster): boolean {
  const status = cluster.leader()?.running?.driver.raftStatus();
  return status?.lastIndex === cluster.control.newest.appliedIndex;
}

/**
 * Removes a node permanently once it is empty: its process exits when its vote is no longer needed.
 * At the end it comes back under the same node id with an empty disk.
 */
export function removeNode(context: FaultTarget, node: SimNode): Injected {
  const { cluster, random } = context;
  if (node.isOnSpareDisk) return undefined;
  const drained = drainNode(context, node);
  if (drained === undefined) return undefined;
  let ended = false;
  const record = () => cluster.control.newest.nodes.get(node.id);
  const remove = (): void => {
    const current = record();
    if (ended || current === undefined || current.state === "GONE") return;
    const member = { node: node.id, incarnation: current.incarnation };
    const change = { state: "GONE", resting: false, reason: "the suite removes it" } as const;
    sendAdmin(random.pick([...cluster.nodes.values()]), ({ admin }, options) => {
      admin.change({ kind: "set-node-state", node: member, ...change }, options, () => undefined);
    });
    cluster.scheduler.after(retryMs, remove);
  };
  cluster.scheduler.after(retryMs, remove);
  const rejoin = (until: number): void => {
    if (record()?.state === "GONE") node.boot();
    else if (cluster.now >= until && isLogSettled(cluster)) return;
    const isPaused = [...cluster.nodes.values()].some(({ running }) => running?.process.paused);
    const last = isPaused ? cluster.now + 2 * timeoutMs : until;
    cluster.scheduler.after(retryMs, () => rejoin(last));
  };
  return {
    whom: node.id,
    undo: () => {
      ended = true;
      drained.undo();
      rejoin(cluster.now + 2 * timeoutMs);
    },
  };
}

/** Moves, splits, drains, rebalances and cancellations in quick succession. */
export function reshardStorm(context: FaultTarget): Injected {
  const { cluster, random } = context;
  const every = random.pick(stormEveryMs);
  const drained = new Set<SimNode>();
  let ended = false;
  const step = (): void => {
    if (ended) return;
    randomCommand(context, drained);
    cluster.scheduler.after(every * (0.5 + random.float()), step);
  };
  step();
  return {
    whom: `every ${every} ms`,
    undo: () => {
      ended = true;
      for (const node of drained) cancelDrain(cluster, random, node);
    },
  };
}

function randomCommand(context: FaultTarget, drained: Set<SimNode>): void {
  const { cluster, random } = context;
  const draw = random.float();
  if (draw < 0.5) moveShard(context);
  else if (draw < 0.6) splitShard(context);
  else if (draw < 0.8) cancelSome(context);
  else if (draw < 0.9) {
    sendAdmin(anyNode(context), ({ resharding }, options) => {
      resharding.rebalance({ onto: "", reason: "the suite asks" }, options, () => undefined);
    });
  } else if (drained.size === 0) {
    const node = anyNode(context);
    if (drainNode(context, node) !== undefined) drained.add(node);
  } else {
    for (const node of drained) cancelDrain(cluster, random, node);
    drained.clear();
  }
}

/** Cancels a random operation in progress, if there is one. */
function cancelSome(context: FaultTarget): Injected {
  const { operations } = context.cluster.control.newest;
  const open = [...operations.values()].filter(isInProgress);
  if (open.length === 0) return undefined;
  const { id, kind } = context.random.pick(open);
  sendAdmin(anyNode(context), ({ resharding }, options) => {
    resharding.cancel({ id, reason: "the suite gives it up" }, options, () => undefined);
  });
  return { whom: `operation ${id} (${kind})`, undo: nothingToUndo };
}
