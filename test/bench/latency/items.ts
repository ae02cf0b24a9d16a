// The data set of the latency benchmark.

export const value = "v".repeat(64);
export const ttlSeconds = 7200;
export const keyOf = (item: number): string => `item:${item}`;

/** Each user has four items, and each organization a fifth of all items. */
export const userTag = (user: number): string => `user:${user}`;
export const tagsOf = (item: number): string[] => [`org:${item % 5}`, userTag(item >> 2)];

/** Items below this number may be invalidated and are never read, so that every read is a hit. */
export const firstReadItem = 10_000;
