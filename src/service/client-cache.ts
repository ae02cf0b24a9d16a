// What a door needs of the cache to answer requests. The layers between a door and the shards
// (meter, origins, namespaces of one slot) each take this and offer it again.

import type { CacheService } from "./cache-service.js";

/** The requests of clients: any by `execute`, and the most frequent ones by a shorter way. */
export type ClientCache = Pick<CacheService, "execute" | "readInto" | "setNow">;
