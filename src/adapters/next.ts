// `holdfast/next`: cache handlers for Next.js 15 and 16. All application instances share the cache.

export type { CacheSource } from "./item-source.js";
export type { NextOptions } from "./next/next-items.js";
export type { Durations } from "./next/revalidation-records.js";
export {
  createCacheHandler,
  type HandlerContext,
  type RouteCacheHandler,
  type RouteEntry,
} from "./next/route-cache.js";
export {
  createUseCacheHandler,
  type UseCacheEntry,
  type UseCacheHandler,
} from "./next/use-cache.js";
