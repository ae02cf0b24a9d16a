// Warns while the data directory lacks room for the Raft log and for the unevictable items, which a
// stop must save. Nothing else notices that before it is too late, since items live in memory.

import type { NodeDriver } from "../../driver/node.js";
import { unevictableBytesOf } from "../../model/memory/room.js";
import { lacksInodes, measureFreeBytes } from "../../platform/free-space.js";
import { reserveBytes } from "./set-aside/room.js";

const intervalMs = 5000;

/** Returns a function that stops the watch. */
export function watchDiskRoom(node: NodeDriver, directory: string): () => void {
  let isMeasuring = false;
  const check = async (): Promise<void> => {
    // On a network file system that hangs, each call would take another thread.
    if (isMeasuring) return;
    isMeasuring = true;
    const freeBytes = (await lacksInodes(directory)) ? 0 : await measureFreeBytes(directory);
    isMeasuring = false;
    if (freeBytes < reserveBytes + node.options.memoryBytes) warnIfShort(node, freeBytes);
  };
  const timer = setInterval(() => void check(), intervalMs).unref();
  return () => clearInterval(timer);
}

function warnIfShort(node: NodeDriver, freeBytes: number): void {
  let neededBytes = reserveBytes;
  for (const { store } of node.shardDrivers()) neededBytes += unevictableBytesOf(store.usage());
  if (freeBytes >= neededBytes) return;
  const [free, needed] = [freeBytes, neededBytes].map((bytes) => Math.round(bytes / 2 ** 20));
  const text =
    `the disk of ${node.self} has ${free} MiB free, but its Raft log and checkpoint need ` +
    `${needed} MiB, so a restart could lose items: free some space or inodes before you stop it`;
  node.warnings.raise({ kind: "disk_full", text, subject: "disk" }, node.options.ports.clock.now());
}
