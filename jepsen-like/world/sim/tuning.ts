// The sizes and timers that a seed draws, so that small data takes the paths of large data.

import type { Random } from "../../../src/base/random.js";
import type { CacheLimits } from "../../../src/core/cache/limits.js";
import type { ReplicationTuning } from "../../../src/core/replication/settings.js";
import type { JournalTuning } from "../../../src/driver/journal/shard-journal.js";
import { defaultPace, type VerificationPace } from "../../../src/driver/shard/verifier.js";
import { limits } from "../../../src/model/limits.js";

/** Whatever is absent has its production value. */
export type Tuning = {
  readonly replication?: ReplicationTuning;
  readonly journal?: JournalTuning;
  readonly tables?: Partial<CacheLimits>;
};

/** Small tables: they reach their limits, and replicas are cheap to compare. */
const smallTables = { tagsRememberedMax: 2, keyStampBuckets: 64 };

/** The tuning of directed scenarios and goldens, which depend on these values. */
export const fixedTuning: Tuning = {
  tables: smallTables,
  // Segments are replaced often, and faults hit unfinished bases.
  journal: { slackBytes: 16 * 1024, chunkBytes: 512, chunkPauseMs: 15 },
};

/** Automatic passes would change the traces on which directed scenarios and goldens depend. */
export const noVerification: VerificationPace = {
  ...defaultPace,
  delayMs: 2 ** 50,
  intervalMs: 2 ** 50,
};

/** A fifth of the seeds keep all production values. */
export function drawTuning(random: Random): Tuning {
  if (random.chance(0.2)) return {};
  return {
    replication: {
      chunkBytes: random.pick([1024, 4096, 16_384]),
      inFlightBytesMax: random.pick([16_384, limits.replicationInFlightBytesMax]),
      logRecordsMax: random.pick([50, 200, limits.replicationLogRecordsMax]),
      rewindBytesMax: random.pick([32_768, limits.rewindBytesMax, limits.rewindBytesMax]),
      retryMs: random.pick([30, 80, 200]),
      heartbeatMs: random.pick([80, 200]),
      ...(random.chance(0.5) && { wholeRecordBytesMax: 4096 }),
    },
    journal: {
      slackBytes: random.pick([4096, 16_384, 131_072]),
      chunkBytes: random.pick([512, 4096]),
      chunkPauseMs: random.pick([2, 15, 30]),
    },
    tables: { ...smallTables, tagsRememberedMax: random.pick([2, 100]) },
  };
}
