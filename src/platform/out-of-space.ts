// Recognizes a disk without room, also if a quota or size limit hides that from the free space.

import { rm, writeFile } from "node:fs/promises";
import { constants } from "node:os";
import { join } from "node:path";

const probeBytes = 1024 * 1024;

export function isOutOfSpace({ code, errno }: NodeJS.ErrnoException): boolean {
  // libuv has no name for EDQUOT.
  return code === "ENOSPC" || code === "EFBIG" || errno === -constants.errno.EDQUOT;
}

/** Tests by a write, since LevelDB's errors carry no code of the system. */
export async function lacksRoom(directory: string): Promise<boolean> {
  const path = join(directory, "room-probe");
  try {
    await writeFile(path, new Uint8Array(probeBytes), { flush: true });
    return false;
  } catch (error) {
    return isOutOfSpace(error as NodeJS.ErrnoException);
  } finally {
    await rm(path, { force: true }).catch(() => undefined);
  }
}
