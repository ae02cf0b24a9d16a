// The cache interface that listeners call. Each layer between a listener and the shards (metering,
// origins, single-slot mapping) wraps and implements it.

import type { CacheService } from "./cache-service.js";

/** Accepts any request. The most common ones also have a fast path; see fast-path.ts. */
export type ClientCache = Pick<CacheService, "execute">;
