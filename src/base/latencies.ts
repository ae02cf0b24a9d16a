// A latency histogram with exponentially growing buckets. Unlike percentiles, the histograms of
// several nodes can be summed.

/** Covers 1 µs to about 33 s. Values out of range fall into the first or last bucket. */
export const latencyBuckets = 50;

export class Latencies {
  /** Counts per bucket; see {@link latencyBucketOf}. */
  readonly counts = new Float64Array(latencyBuckets);
  totalMs = 0;

  /** @param count the number of samples with this latency */
  add(milliseconds: number, count = 1): void {
    const bucket = latencyBucketOf(milliseconds);
    this.totalMs += count * milliseconds;
    this.counts[bucket] = (this.counts[bucket] ?? 0) + count;
  }

  /** Adds the counts of another histogram. */
  merge({ counts, totalMs }: Latencies): void {
    this.totalMs += totalMs;
    for (const [at, count] of counts.entries()) this.counts[at] = (this.counts[at] ?? 0) + count;
  }
}

/** The bucket of a duration in milliseconds. */
export function latencyBucketOf(milliseconds: number): number {
  const microseconds = Math.min(milliseconds * 1000, 2 ** 25 - 1) | 0;
  if (microseconds < 2) return 0;
  const octave = 31 - Math.clz32(microseconds);
  return 2 * octave + ((microseconds >> (octave - 1)) & 1);
}

/** The lower bound of a bucket in milliseconds. */
export function bucketLowerBound(bucket: number): number {
  return (2 ** (bucket >> 1) * (bucket % 2 === 0 ? 1 : 1.5)) / 1000;
}

/**
 * The latency in milliseconds at quantile `quantile`, interpolated within its bucket; undefined
 * without samples.
 */
export function latencyQuantile(quantile: number, counts: ArrayLike<number>): number | undefined {
  let total = 0;
  for (let at = 0; at < counts.length; at++) total += counts[at] ?? 0;
  if (total === 0) return undefined;
  let left = quantile * total;
  for (let at = 0; at < counts.length; at++) {
    const count = counts[at] ?? 0;
    if (count > 0 && left <= count) {
      const from = bucketLowerBound(at);
      return from + (left / count) * (bucketLowerBound(at + 1) - from);
    }
    left -= count;
  }
  return bucketLowerBound(counts.length);
}
