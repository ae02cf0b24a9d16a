// Tells the operator of an origin worker, which invalidates items when their rows change, that
// these invalidations are not forwarded to the clusters of other regions.

import type { ClusterMap } from "../../sdk/map/shard-view.js";
import { followedNamespaces, type OriginSettings } from "./origin-options.js";

/** Undefined unless the worker follows tables for a linked namespace. */
export function linkNotice(settings: OriginSettings, { rules }: ClusterMap): string | undefined {
  const linked = followedNamespaces(settings).filter((name) => rules.get(name)?.link !== undefined);
  if (linked.length === 0) return undefined;
  const problem = `links do not forward this worker's invalidations of ${linked.join(", ")}`;
  return `${problem}: every linked region needs its own origin worker`;
}
