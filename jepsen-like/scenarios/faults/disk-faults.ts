// Faults of disks: hanging, slow, full, with flipped bits, and crashes in the middle of a write.

import type { SimNode } from "../../world/sim/sim-node.js";
import { type FaultContext, type Injected, nothingToUndo } from "./fault.js";

/** Disk writes hang for a while. */
export function hangDisk({ duration }: FaultContext, node: SimNode | undefined): Injected {
  if (node === undefined) return undefined;
  node.disk.hang(duration);
  return { whom: node.id, undo: nothingToUndo };
}

/** Every write takes longer. */
export function slowDisk(context: FaultContext, node: SimNode | undefined): Injected {
  if (node === undefined) return undefined;
  const extraMs = context.random.pick([5, 40, 150]);
  node.disk.setLatency(extraMs);
  return { whom: `${node.id} by ${extraMs} ms`, undo: () => node.disk.setLatency(0) };
}

/** Every write fails for good, as on a damaged store: the process must exit until the repair. */
export function fillDisk(_context: FaultContext, node: SimNode | undefined): Injected {
  if (node?.running === undefined) return undefined;
  node.disk.setFull(true);
  return {
    whom: node.id,
    undo: () => {
      node.disk.setFull(false);
      node.boot();
    },
  };
}

/** How long to wait for a write, how often to check, and how long the write then hangs. */
const writeAwaitedMs = 1500;
const pollMs = 1;
const hangsMs = 30;

/** The process dies while writes are in flight: they are lost, or the last one is torn. */
export function crashInWrite(
  { cluster, random }: FaultContext,
  node: SimNode | undefined,
  outcome: "lost" | "torn",
): Injected {
  if (node?.running === undefined) return undefined;
  let ended = false;
  const until = cluster.now + writeAwaitedMs;
  const crash = (): void => {
    if (!ended) node.kill(outcome);
  };
  const poll = (): void => {
    if (ended || cluster.now > until) return;
    if (node.disk.writing) {
      node.disk.hang(hangsMs);
      cluster.scheduler.after(random.float() * hangsMs, crash);
    } else cluster.scheduler.after(pollMs, poll);
  };
  poll();
  return {
    whom: node.id,
    undo: () => {
      ended = true;
      node.boot();
    },
  };
}

/**
 * A bit of the stored log flips while the process is down: it must refuse to start. The disk is
 * repaired at the end.
 */
export function flipBit(_context: FaultContext, node: SimNode | undefined): Injected {
  if (node?.running === undefined) return undefined;
  node.kill();
  const flipped = node.disk.flipBit();
  node.boot();
  if (flipped === undefined) return undefined;
  return {
    whom: `${node.id} ${flipped}`,
    undo: () => {
      node.disk.repair();
      node.boot();
    },
  };
}
