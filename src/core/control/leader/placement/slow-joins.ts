// Detects replicas that are slow to join, perhaps for lack of memory, so that they do not block
// other moves.

import { after, type Duration, type Instant } from "../../../../base/time.js";
import type { ShardId } from "../../../../model/ids.js";
import { memberText, type Shard } from "../../../../model/shard-map.js";
import type { PlanTime } from "../plan-time.js";

/** Longer than most transfers take. While a slower one continues, others may start. */
const slowMs: Duration = 30_000;

/** Tracks how long replicas have been joining, for one leader term. */
export class SlowJoins {
  readonly #since = new Map<ShardId, { readonly members: string; readonly at: Instant }>();

  /** The shards whose joining replicas should not be awaited. */
  slowShards(shards: readonly Shard[], time: PlanTime): ReadonlySet<ShardId> {
    const slow = new Set<ShardId>();
    for (const { id, joining } of shards) {
      if (joining.length === 0) {
        this.#since.delete(id);
        continue;
      }
      const members = joining.map(memberText).join(" ");
      const entry = this.#since.get(id);
      const since = entry?.members === members ? entry : { members, at: time.now };
      this.#since.set(id, since);
      if (time.hasPassed(after(since.at, slowMs))) slow.add(id);
    }
    return slow;
  }
}
