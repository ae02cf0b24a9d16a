// Reads the checkpoint in a data directory as the next process would, without starting one.
import { Reader } from "../../../src/base/binary.js";
import { createCacheEngine } from "../../../src/core/cache/cache-engine.js";
import { CheckpointReader } from "../../../src/core/replication/checkpoint-reader.js";
import { decodeStreamRecord } from "../../../src/core/replication/stream-record.js";
import { scanEnd, type TransferredItem } from "../../../src/model/shard-store.js";
import { openCheckpoints } from "../../../src/platform/checkpoint-file.js";

export type Checkpoint = {
  readonly items: TransferredItem[];
  /** The numbers of invalid items dropped from the store and from the log. */
  dropped: number;
  droppedFromLog: number;
};

/** @throws {Error} when a part or a record cannot be decoded */
export async function readCheckpoint(directory: string): Promise<Checkpoint> {
  const checkpoint: Checkpoint = { items: [], dropped: 0, droppedFromLog: 0 };
  const engine = createCacheEngine();
  const reader = new CheckpointReader(
    (shard) => engine.open(shard),
    (store, { dropped, log }) => {
      checkpoint.dropped += dropped;
      for (const { encoded } of log.records) {
        checkpoint.droppedFromLog += decodeStreamRecord(new Reader(encoded)).dropped ?? 0;
      }
      for (let at = 0; at < scanEnd; ) {
        const { items, to } = store.walkAll(at, 1 << 20);
        checkpoint.items.push(...items);
        at = to;
      }
    },
  );
  const take = (part: Uint8Array): boolean => {
    reader.addPart(part);
    return true;
  };
  const file = await openCheckpoints(directory);
  await new Promise<void>((resolve, reject) => {
    file.read(take, (error) => (error ? reject(new Error(error.message)) : resolve()));
  });
  return checkpoint;
}
