// Faults of processes and their machines: kills, pauses, sleeps, replacements, rolling restarts.

import { maxLeaseDuration } from "../../../src/model/settings.js";
import type { PeerInfo } from "../../../src/ports/peer-transport.js";
import { previousRelease, thisRelease } from "../../world/sim/sim-network.js";
import type { SimNode } from "../../world/sim/sim-node.js";
import {
  anyNode,
  type FaultContext,
  type Injected,
  namesOf,
  nothingToUndo,
  shuffled,
} from "./fault.js";

/** Kills processes at once; they start again when the fault ends. */
export function kill(_context: FaultContext, targets: readonly (SimNode | undefined)[]): Injected {
  const nodes = [...new Set(targets)].filter((node) => node?.running !== undefined);
  const victims = nodes.filter((node) => node !== undefined);
  if (victims.length === 0) return undefined;
  for (const node of victims) node.kill();
  return {
    whom: namesOf(victims),
    undo: () => {
      for (const node of victims) node.boot();
    },
  };
}

/** Kills enough nodes that at least half of the shards lose their primary. */
export function killHalfOfPrimaries(context: FaultContext): Injected {
  const { cluster, random } = context;
  const owners = cluster.control.newest.shards.flatMap(({ primary }) =>
    primary === undefined ? [] : [primary.node],
  );
  const targets: SimNode[] = [];
  for (const node of shuffled(random, [...cluster.nodes.values()])) {
    const dead = new Set(targets.map(({ id }) => id));
    if (owners.filter((owner) => dead.has(owner)).length * 2 >= owners.length) break;
    if (owners.includes(node.id)) targets.push(node);
  }
  return kill(context, targets);
}

/** Starts a graceful shutdown. */
export function terminate(_context: FaultContext, node: SimNode | undefined): Injected {
  if (node?.running === undefined) return undefined;
  node.terminate();
  return {
    whom: node.id,
    undo: () => {
      // Kill a process that is still shutting down.
      if (node.leaving) node.kill();
      node.boot();
    },
  };
}

/** Downtimes in simulator milliseconds, from a quick restart to maintenance. */
const downtimesMs = [500, 2500, 8000, 20_000];

/** Gracefully stops processes in quick succession, and restarts each one. */
export function stopAndReturn(context: FaultContext, targets: readonly SimNode[]): Injected {
  const { cluster, random } = context;
  const stopped = targets.filter(({ running }) => running !== undefined);
  if (stopped.length === 0) return undefined;
  let ended = false;
  for (const node of stopped) {
    // After the fault has ended, nothing would restart the node.
    cluster.scheduler.after(random.float() * 400, () => ended || node.terminate());
  }
  const undo = (): void => {
    ended = true;
    for (const node of stopped) {
      // Kill a process that is still shutting down.
      if (node.leaving) node.kill();
      node.boot();
    }
  };
  return {
    whom: namesOf(stopped),
    lastsMs: random.pick(downtimesMs) + random.float() * 1000,
    undo,
  };
}

/** A process stops gracefully, its machine is wiped, and later the old disk is put back. */
export function stopAndWipe(context: FaultContext, node: SimNode): Injected {
  const fault = stopAndReturn(context, [node]);
  if (fault === undefined) return undefined;
  const { cluster, random } = context;
  let ended = false;
  cluster.scheduler.after(400 + random.float() * 4000, () => {
    // After the fault has ended, nothing would restore the old disk.
    if (!ended && node.startEmpty()) cluster.facts.emptyRestarts++;
  });
  const undo = (): void => {
    ended = true;
    restoreDisk(node);
  };
  return { ...fault, undo };
}

/**
 * Stops the whole cluster; some processes crash during shutdown. At restart, their checkpoints may
 * be corrupt, or left over from an earlier shutdown.
 */
export function stopCluster({ cluster, random }: FaultContext): Injected {
  const nodes = shuffled(random, [...cluster.nodes.values()]);
  const older = nodes.map((node) => ({ node, putBack: node.disk.copyCheckpoint() }));
  for (const node of nodes) {
    cluster.scheduler.after(random.between(0, 200), () => node.close());
    if (random.chance(0.15)) cluster.scheduler.after(random.between(0, 300), () => node.kill());
  }
  return {
    whom: "all nodes",
    undo: () => {
      for (const { node, putBack } of older) {
        // Kill a process that is still shutting down.
        node.kill();
        if (random.chance(0.1)) node.disk.damageCheckpoint();
        if (random.chance(0.1)) putBack();
        cluster.scheduler.after(random.between(0, 1000), () => node.boot());
      }
    },
  };
}

/** How often a rolling restart checks whether the next step may come, in true milliseconds. */
const rollPollMs = 50;
/** The time limit for a node to exit, and then to serve again. */
const rollStepMsMax = 6000;

/** Restarts every node in turn, each when the one before it is back. */
export function rollingRestart(context: FaultContext): Injected {
  const { cluster, random } = context;
  const queue = shuffled(random, [...cluster.nodes.values()]);
  let ended = false;
  const until = (done: () => boolean, then: () => void, left = rollStepMsMax): void => {
    if (ended) return;
    if (done() || left <= 0) then();
    else cluster.scheduler.after(rollPollMs, () => until(done, then, left - rollPollMs));
  };
  const next = (): void => {
    const node = queue.shift();
    if (node === undefined) {
      cluster.facts.rollingRestarts++;
      return;
    }
    node.terminate();
    until(
      () => node.running === undefined,
      () => {
        node.kill();
        node.boot();
        until(() => node.running?.driver.holdsLease() === true, next);
      },
    );
  };
  next();
  return {
    whom: "all nodes in turn",
    lastsMs: context.duration + cluster.nodes.size * 2500,
    undo: () => {
      ended = true;
      for (const node of cluster.nodes.values()) {
        if (node.leaving) node.kill();
        node.boot();
      }
    },
  };
}

/** Pauses a process between two tasks. */
export function pause(_context: FaultContext, node: SimNode | undefined): Injected {
  if (node?.running === undefined) return undefined;
  const { process } = node.running;
  process.pause();
  return { whom: node.id, undo: () => process.resume() };
}

/** Pauses a process for one to three seconds, as a VM snapshot or a slow disk would. */
export function pauseForSeconds(context: FaultContext, node: SimNode | undefined): Injected {
  const fault = pause(context, node);
  return fault && { ...fault, lastsMs: context.random.between(1000, 3000) };
}

/** Calls that wait behind a pause. */
const queuedCalls = 6;

/** Pauses a primary for this many lease durations while client calls queue up. */
export function pauseForLeases(
  context: FaultContext,
  node: SimNode | undefined,
  leases: number,
): Injected {
  const fault = pause(context, node);
  if (fault === undefined || node === undefined) return undefined;
  const lastsMs = leases * maxLeaseDuration(context.cluster.knobs.settings);
  const callAt = (): number => context.random.float() * lastsMs;
  for (let i = 0; i < queuedCalls; i++) {
    context.cluster.scheduler.after(callAt(), () => context.load.call(node.id, "behind-pause"));
  }
  return { ...fault, lastsMs };
}

/** Pauses a process in the middle of a task, at one of its next clock reads. */
export function stall(
  { random, duration, cluster }: FaultContext,
  node: SimNode | undefined,
): Injected {
  if (node?.running === undefined) return undefined;
  node.running.process.stallAtReading({
    nth: random.between(1, 400),
    milliseconds: duration,
    timeIsOld: random.chance(0.5),
    onStall: () => cluster.trace.event(cluster.now, `${node.id} stands still in mid-work`),
  });
  return { whom: node.id, undo: nothingToUndo };
}

export function suspend(_context: FaultContext, node: SimNode | undefined): Injected {
  const running = node?.running;
  if (node === undefined || running === undefined || !node.sleep()) return undefined;
  return {
    whom: node.id,
    undo: () => {
      // If it was killed meanwhile, the current process was never suspended.
      if (node.running === running) node.wake();
    },
  };
}

/** A second process with the same node id starts on another machine with an empty disk. */
export function replace(_context: FaultContext, node: SimNode | undefined): Injected {
  if (node === undefined || !node.replace()) return undefined;
  return { whom: node.id, undo: () => restoreDisk(node) };
}

/** The process dies with its disk; another starts under the same node id with an empty one. */
export function restartEmpty(context: FaultContext, node: SimNode | undefined): Injected {
  if (node === undefined || !node.restartEmpty()) return undefined;
  context.cluster.facts.emptyRestarts++;
  return { whom: node.id, undo: () => restoreDisk(node) };
}

/**
 * Clones a node's files or its whole machine, and runs both processes. A cloned voter could vote
 * twice during a partition (ADR 23), so voters' machines are not cloned.
 */
export function startTwin({ random }: FaultContext, node: SimNode | undefined): Injected {
  const running = node?.running;
  if (node === undefined || running === undefined) return undefined;
  const { role } = running.driver.raftStatus();
  const of = role === "learner" && random.chance(0.7) ? "machine" : "files";
  if (!node.startTwin(of)) return undefined;
  return { whom: `${node.id}, its ${of}`, undo: () => node.endTwin() };
}

/** Restarts the node on its original disk. */
function restoreDisk(node: SimNode): void {
  node.restore();
  node.boot();
}

/**
 * Installs the newer release on a node that runs the older one. While the cluster version allows
 * it, a node with the newer one is downgraded, and upgraded again when the fault ends.
 */
export function changeRelease({ cluster }: FaultContext, node: SimNode): Injected {
  const isOld = node.release.versions.newest < thisRelease.versions.newest;
  const mayDowngrade = cluster.control.newest.clusterVersion === previousRelease.versions.newest;
  if (node.running === undefined || node.isOnSpareDisk || !(isOld || mayDowngrade))
    return undefined;
  const install = (release: PeerInfo): void => {
    node.release = release;
    node.kill();
    node.boot();
  };
  install(isOld ? thisRelease : previousRelease);
  const undo = isOld ? nothingToUndo : () => install(thisRelease);
  return { whom: `${node.id} ${isOld ? "to the newer" : "back to the older"} release`, undo };
}

/** Changes a machine's wall clock. */
export function jumpWall(context: FaultContext): Injected {
  const node = anyNode(context);
  const by = node.jumpWall(context.random.between(-20_000, 20_000));
  // A restarted process can determine the age of its checkpoints only from the wall clock.
  const isBetweenProcesses = node.leaving || node.running?.driver.member === undefined;
  const shiftsTimeMs = isBetweenProcesses ? Math.abs(by) : 0;
  return { whom: `${node.id} by ${by} ms`, undo: nothingToUndo, shiftsTimeMs };
}
