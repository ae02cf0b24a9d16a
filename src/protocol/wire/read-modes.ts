// The enum values of cache.v1.ReadMode, shared by clients and nodes.

/** Maps read mode names to their protobuf values. 0 means unset. */
export const readModes = { linearizable: 1, session: 2, bounded: 3, any: 4 } as const;
