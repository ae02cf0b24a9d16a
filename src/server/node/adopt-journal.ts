// Copies the journal of a lost cluster's node into the data directory of its successor, which then
// recovers the durable namespaces from it as after a crash.

import { existsSync } from "node:fs";
import { chmod, copyFile, mkdir, open } from "node:fs/promises";
import { dirname } from "node:path";
import {
  beginFrame,
  endFrame,
  type Frame,
  frameKinds,
  segmentHeader,
} from "../../driver/journal/segment-format.js";
import { readSegment } from "../../driver/journal/segment-reader.js";
import { runToCompletion } from "../../driver/journal/task.js";
import type { StoreId } from "../../model/ids.js";
import { JournalDirectory } from "../../platform/journal-directory.js";
import { syncPath } from "../../platform/sync-path.js";

type Store = { readonly data: string; readonly storeId: StoreId };

/** Returns the number of files. Damaged ones are copied as they are, for the recovery to report. */
export async function adoptJournal(from: Store, to: Store): Promise<number> {
  const [source, target] = [new JournalDirectory(from.data), new JournalDirectory(to.data)];
  for (const file of source.list()) {
    const path = target.pathOf(file);
    await mkdir(dirname(path), { recursive: true, mode: 0o700 });
    await copyWritable(source.pathOf(file), path);
    const mark = source.markPathOf(file);
    if (existsSync(mark)) await copyWritable(mark, target.markPathOf(file));
    const frame = await firstFrameOf(source, file);
    const header = frame && segmentHeader.decode(frame.body);
    if (frame !== undefined && header?.storeId === from.storeId) {
      // All store IDs have the same length, so the offsets in later segments stay valid.
      const body = segmentHeader.encode({ ...header, storeId: to.storeId });
      const writer = beginFrame(body.length).raw(body);
      const bytes = Uint8Array.from(endFrame(writer, frameKinds.header, frame, target));
      const handle = await open(path, "r+");
      await handle.write(bytes, 0, bytes.length, 0).finally(() => handle.close());
    }
    for (const written of [path, dirname(path), to.data]) await syncPath(written);
  }
  return source.list().length;
}

async function copyWritable(from: string, to: string): Promise<void> {
  await copyFile(from, to);
  await chmod(to, 0o600);
}

function firstFrameOf(files: JournalDirectory, file: number): Promise<Frame | undefined> {
  return new Promise((resolve, reject) => {
    const onFrame = (frame: Frame): undefined => void resolve(frame);
    runToCompletion(
      readSegment({ files, file, bytesMax: 1, onFrame }),
      () => resolve(undefined),
      reject,
    );
  });
}
