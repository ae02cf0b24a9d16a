// Waits for disk space at a start or a stop. Another program may fill the disk only briefly, so old
// checkpoints are given up only if the shortage lasts.

import { setTimeout as delay } from "node:timers/promises";
import { requireUnlocked } from "../../../platform/level-log-store.js";
import { lacksRoom } from "../../../platform/out-of-space.js";
import type { CheckpointContents } from "../../../ports/checkpoints.js";
import { OldCheckpoints } from "./old-checkpoints.js";

/** Twice what the journals leave to the Raft log, so that neither notices a shortage. */
export const reserveBytes = 16 * 1024 * 1024;
export const shortageMsMin = 60_000;
/** The space for a checkpoint's summary and for the next start, which needs a little too. */
const spareBytes = 2 * 1024 * 1024;
const pollMs = 250;

/** Frees the space that opening the Raft log needs, and returns a report for each deleted file. */
export async function makeRoomForStart(
  data: string,
  print: (line: string) => void,
): Promise<string[]> {
  const files = new OldCheckpoints(data);
  if (files.folders().length === 0 || !(await lacksRoom(data))) return [];
  await requireUnlocked(data);
  print(`the disk of ${data} is full; deleting old checkpoints unless there is room in a minute`);
  for (
    const end = performance.now() + shortageMsMin;
    performance.now() < end;
    await delay(pollMs)
  ) {
    if (!(await lacksRoom(data))) return [];
  }
  for (const folder of files.folders()) await files.inventoryOf(folder);
  return files.makeRoom({ essential: reserveBytes, wanted: reserveBytes });
}

/** Waits until the unevictable items fit, as long as the stop has time to spare. */
export async function awaitRoomForStop(
  files: OldCheckpoints,
  { essentialBytes = 0, canWait }: CheckpointContents,
): Promise<void> {
  const isShort = async (): Promise<boolean> =>
    files.freeBytes() < essentialBytes + spareBytes || (await files.lacksInodes());
  // ⚑ stop-awaits-room
  while ((await isShort()) && canWait?.()) await delay(pollMs);
}
