// The log levels of a node.

/** Each level includes the later ones. */
export const logLevels = ["debug", "info", "warn", "error"] as const;
export type LogLevel = (typeof logLevels)[number];
