// Handles the Raft leader's requests to local primaries: hand over a shard, or remove a replica
// from the in-sync set. A request that arrives before its log entry is queued here.

import type { Instant } from "../../base/time.js";
import type { DropRequest, ReleaseRequest } from "../../core/control/lease/message.js";
import type { Epoch, ShardId } from "../../model/ids.js";
import type { Shard } from "../../model/shard-map.js";
import type { Clock } from "../../ports/clock.js";
import type { KeyHolds } from "./key-holds.js";
import type { ShardDriver } from "./shard-driver.js";

export type LeaderRequestsOptions = {
  /** This process's replica of a shard, if any. */
  readonly shard: (id: ShardId) => ShardDriver | undefined;
  /** Whether this process, as primary at the epoch, need not wait for its predecessor's lease. */
  readonly isTakeoverWaitOver: (shard: ShardId, epoch: Epoch) => boolean;
  readonly onRelease: (shard: Shard) => void;
  readonly holds: Pick<KeyHolds, "drain">;
  readonly clock: Clock;
};

/** The latest request of each kind for each shard, until it is done or outdated. */
export class LeaderRequests {
  readonly #options: LeaderRequestsOptions;
  readonly #releases = new Map<ShardId, ReleaseRequest["items"][number]>();
  readonly #drops = new Map<ShardId, DropRequest["items"][number]>();

  constructor(options: LeaderRequestsOptions) {
    this.#options = options;
  }

  /** Handles a request as soon as possible. */
  receive(request: ReleaseRequest | DropRequest, now: Instant): void {
    if (request.kind === "release-request") {
      for (const item of request.items) this.#releases.set(item.shard, item);
    } else for (const item of request.items) this.#drops.set(item.shard, item);
    this.processPending(now);
  }

  /** Handles waiting requests. Call this after every change of the control state. */
  processPending(now: Instant): void {
    for (const item of this.#releases.values()) this.#release(item, now);
    for (const item of this.#drops.values()) this.#drop(item, now);
  }

  #release({ shard, epoch, operation }: ReleaseRequest["items"][number], now: Instant): void {
    const replica = this.#options.shard(shard);
    const record = replica?.record;
    if (record === undefined || record.epoch > epoch) this.#releases.delete(shard);
    if (record?.epoch !== epoch || record.pendingOp !== operation) return;
    this.#releases.delete(shard);
    // The successor does not wait for earlier leases, so this primary must not release the shard
    // during its own takeover wait (§6.4). The leader retries.
    // ⚑ release-after-wait
    if (this.#options.isTakeoverWaitOver(shard, epoch) && replica !== undefined) {
      // Holds end with the epoch, which would fail their transactions.
      this.#options.holds.drain(replica, now, () => this.#beginRelease(replica, record, operation));
    }
  }

  #beginRelease(driver: ShardDriver, { id, epoch }: Shard, operation: number): void {
    const { record, replica } = driver;
    const isCurrent = record?.epoch === epoch && record.pendingOp === operation;
    if (!isCurrent || this.#options.shard(id) !== driver) return;
    const wasReleasing = replica.releasing();
    driver.beginRelease(operation, this.#options.clock.now());
    if (!wasReleasing && replica.releasing()) this.#options.onRelease(record);
  }

  #drop({ shard, configVersion, member }: DropRequest["items"][number], now: Instant): void {
    const replica = this.#options.shard(shard);
    const record = replica?.record;
    if (record !== undefined && record.configVersion < configVersion) return;
    this.#drops.delete(shard);
    // After a later change of the shard, the request may refer to a replica that has since
    // rejoined.
    // ⚑ drop-matches-its-request
    if (record?.configVersion === configVersion) replica?.removeFromInSync(member, now);
  }
}
