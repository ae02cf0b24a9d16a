/** Clients choose what they send by the version of Redis. */
export const redisVersion = "7.4.0";
