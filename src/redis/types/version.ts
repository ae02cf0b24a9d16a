// The release of Redis that Holdfast presents itself as.

/** The Redis version that INFO and HELLO report. Clients choose their commands by it. */
export const redisVersion = "7.4.0";
