// The cache interface that listeners call. Each layer between a listener and the shards (metering,
// origins, single-slot mapping) wraps and implements it.

import type { CacheService } from "./cache-service.js";

/** Takes any request. The most frequent ones have a fast path: fast-path.ts. */
export type ClientCache = Pick<CacheService, "execute">;
