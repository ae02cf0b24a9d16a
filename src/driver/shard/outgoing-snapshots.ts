// Schedules, as background work, the chunks in which primaries send all their items to new or
// outdated replicas. A primary that could send a chunk is queued. When its turn comes, it may send
// one to each replica.

import type { NodeId, ShardId } from "../../model/ids.js";
import type { Background, Job } from "../background.js";

/** A frame for each chunk would cost about as much as reading the chunk. */
const stepsPerFrame = 4;

type OutgoingSnapshotsDeps<Driver> = {
  readonly background: Background;
  readonly drivers: ReadonlyMap<ShardId, Driver>;
  /** Makes a replica add the messages that it may send to the frames. */
  readonly drain: (driver: Driver) => void;
  readonly frames: { send(): void };
};

export class OutgoingSnapshots<Driver> implements Job {
  readonly priority = "normal";
  readonly #deps: OutgoingSnapshotsDeps<Driver>;
  readonly #waiting = new Set<ShardId>();
  /** The shard whose turn it is, and the nodes to which it has sent a chunk in this turn. */
  #current: ShardId | undefined;
  readonly #served: NodeId[] = [];
  #steps = 0;

  constructor(deps: OutgoingSnapshotsDeps<Driver>) {
    this.#deps = deps;
  }

  /** Whether a chunk may be read now. If not, the shard is drained when one may. */
  readonly takeTurn = (node: NodeId, shard: ShardId): boolean => {
    if (shard === this.#current && !this.#served.includes(node)) {
      this.#served.push(node);
      return true;
    }
    this.#waiting.add(shard);
    if (this.#current === undefined) this.#deps.background.add(this);
    return false;
  };

  step(): boolean {
    const [shard] = this.#waiting;
    if (shard === undefined) return false;
    this.#waiting.delete(shard);
    this.#current = shard;
    this.#served.length = 0;
    const driver = this.#deps.drivers.get(shard);
    if (driver !== undefined) this.#deps.drain(driver);
    this.#current = undefined;
    const hasMore = this.#waiting.size > 0;
    if (!hasMore || ++this.#steps % stepsPerFrame === 0) this.#deps.frames.send();
    return hasMore;
  }
}
