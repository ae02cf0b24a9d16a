// The enum values of cache.v1.ReadMode, shared by clients and nodes.

/** The names of the model, by their numbers in the API. 0 means unset. */
export const readModes = { linearizable: 1, session: 2, bounded: 3, any: 4 } as const;
