// What a door needs of the cache to answer requests. The layers between a door and the shards
// (meter, origins, namespaces of one slot) each take this and offer it again.

import type { CacheService } from "./cache-service.js";

/** Takes any request. The most frequent ones have a short cut: fast-path.ts. */
export type ClientCache = Pick<CacheService, "execute">;
