// Opens a node's Raft log. Opening it writes to it, so a start on a full disk waits for room.

import { setTimeout as delay } from "node:timers/promises";
import { DataDirectoryError } from "../../platform/data-directory-error.js";
import { type OpenLogStore, openLogStore } from "../../platform/level-log-store.js";
import { lacksRoom } from "../../platform/out-of-space.js";

const pollMs = 500;
const waitLimitMs = 300_000;

/**
 * @param print called with a line about what the node waits for
 * @throws {DataDirectoryError} as {@link openLogStore} does, or `full` when the wait has ended
 */
export async function openNodeStore(
  data: string,
  print: (line: string) => void,
  timeoutMs = waitLimitMs,
): Promise<OpenLogStore> {
  const open = (): Promise<OpenLogStore> => openLogStore(data, { retriesWrites: true });
  const deadline = performance.now() + timeoutMs;
  for (;;) {
    try {
      return await open();
    } catch (error) {
      if (!(error instanceof DataDirectoryError) || error.problem !== "unusable") throw error;
    }
    // Room may have been freed since the failure.
    if (!(await lacksRoom(data))) return open();
    const problem = `the disk of ${data} is full`;
    print(`${problem}; waiting for room`);
    do {
      if (performance.now() >= deadline) {
        throw new DataDirectoryError("full", `${problem}; free some space and start again`);
      }
      await delay(pollMs);
    } while (await lacksRoom(data));
  }
}
