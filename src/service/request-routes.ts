// What each request does in each kind of namespace (PROTOCOL §14). The rule: only a change that the
// user asked for reaches an origin or removes irreplaceable data. The tables are exhaustive: a new
// request or kind of namespace does not compile until it is classified.

import type { DataRequest } from "../model/data-request.js";
import type { NamespaceConfig } from "../model/namespace-config.js";

/** What the sender of a request wants. */
export type Intent =
  /** A linearizable read of one item. */
  | "read"
  /** Reads only what is cached: a weaker read mode, or a caller that loads misses itself. */
  | "peek"
  /** Caches a value that exists elsewhere: a fill, or a set with a load stamp. */
  | "store-copy"
  /** Removes an item only if it can be loaded again. */
  | "drop-copy"
  | "invalidate"
  | "touch"
  | "set"
  | "delete"
  | "increment"
  /** An atomic operation that writes, such as most Redis commands. */
  | "update"
  /** Concerns the cluster's own items: scans, read-only atomic operations, write-behind records. */
  | "local";

export type NamespaceKind =
  /** The namespace's `write_policy`. */
  | NamespaceConfig["writePolicy"]
  /** The source server of an import is authoritative. */
  | "importing"
  /** After an import's cutover, while changes are still copied back to the source server. */
  | "mirrored";

export type Route =
  | "cache"
  /** The cache; with `origin=read_through`, a worker loads a miss. */
  | "load"
  /** Changes the origin, as the write policy prescribes. */
  | "origin"
  /** The source server of the import. */
  | "source"
  | "reject";

type Row = Readonly<Record<NamespaceKind, Route>>;

function row(...routes: readonly [Route, Route, Route, Route, Route]): Row {
  const [cache, through, behind, importing, mirrored] = routes;
  return { cache, write_through: through, write_behind: behind, importing, mirrored };
}

/**
 * Whether an item is unevictable or unflushed is known only on its primary, which therefore has the
 * last word on `drop-copy`. The Redis listener relays its own atomic operations to a source server.
 */
// biome-ignore format: a table
export const routes: Readonly<Record<Intent, Row>> = {
  //                cache    through   behind    importing mirrored
  read:         row("load",  "load",   "load",   "source", "cache"),
  peek:         row("cache", "cache",  "cache",  "source", "cache"),
  "store-copy": row("cache", "cache",  "cache",  "source", "cache"),
  "drop-copy":  row("cache", "cache",  "cache",  "reject", "reject"),
  invalidate:   row("cache", "cache",  "cache",  "source", "cache"),
  touch:        row("cache", "cache",  "cache",  "source", "cache"),
  set:          row("cache", "origin", "origin", "source", "cache"),
  delete:       row("cache", "origin", "origin", "source", "cache"),
  increment:    row("cache", "reject", "origin", "source", "cache"),
  update:       row("cache", "reject", "reject", "cache",  "cache"),
  local:        row("cache", "cache",  "cache",  "cache",  "cache"),
};

export function intentOf(request: DataRequest): Intent {
  switch (request.kind) {
    case "get":
      return (request.readMode ?? "linearizable") === "linearizable" ? "read" : "peek";
    case "load":
      return request.permit === undefined ? "peek" : "local";
    case "fill":
      return "store-copy";
    case "set":
      // ⚑ stamped-set-is-a-copy
      return request.loadStamp === undefined ? "set" : "store-copy";
    case "delete":
      return request.copyOnly ? "drop-copy" : "delete";
    case "touch":
    case "increment":
    case "invalidate":
      return request.kind;
    case "step":
      return request.isRead ? "local" : "update";
    case "scan":
    case "behind":
    case "refused":
      return "local";
  }
}
