// Marks item versions and load stamps with the cluster that issued them, for failover. Versions and
// load stamps are sequence numbers of one cluster, and applications keep them between calls. Those
// of a fallback cluster carry its number in their highest bits, so that the client never uses them
// in another. Those of the client's own cluster, number 0, are unchanged.

export { earliestStamp, unconditionalStamp } from "../../model/sequence.js";

/** A shard reaches this sequence number after 262,144 changes of its primary. */
const sequenceSpan = 2 ** 50;

/** The highest mark is left for {@link unconditionalStamp}. */
export const fallbacksMax = 6;

/** The key of an internal option of `set`: despite its load stamp, it replaces a valid value. */
export const replacesValue: unique symbol = Symbol.for("holdfast.replacesValue");

/** The key of an internal option of `set`: despite its load stamp, it was not loaded. */
export const notLoaded: unique symbol = Symbol.for("holdfast.notLoaded");

/** 0 means "none" in every cluster. */
export function addClusterMark(sequence: number, cluster: number): number {
  return sequence === 0 ? 0 : sequence + cluster * sequenceSpan;
}

export function stripClusterMark(number: number): number {
  return number % sequenceSpan;
}

export function clusterOf(number: number): number {
  return Math.floor(number / sequenceSpan);
}
