// The admin client for replicas: compares them with their primaries, and rebuilds one that differs.

import type { cache } from "../../gen/messages.js";
import { adminServiceDefinition as admin } from "../../gen/services.js";
import { CacheError } from "../../model/cache-error.js";
import {
  type IncompleteReason,
  type ShardVerification,
  unverified,
} from "../../model/verification.js";
import { checkArguments, replicaSignatures } from "./admin-arguments.js";
import type { AdminCalls, AdminDeps } from "./admin-calls.js";
import type { AdminOptions } from "./admin-options.js";
import type { ShardStatus } from "./admin-view.js";

/** Options of `admin.replicas.verify`. `timeoutMs` applies to each of its requests. */
export type VerifyOptions = AdminOptions & {
  /** Verifies only this shard. Default: all shards. */
  readonly shard?: number | undefined;
  /** Receives the fraction that has been compared, from 0 to 1. */
  readonly onProgress?: ((fraction: number) => void) | undefined;
};

type ReplicaAdminDeps = Pick<AdminDeps, "sleep"> & {
  readonly calls: AdminCalls;
  readonly shards: (options: AdminOptions) => Promise<readonly ShardStatus[]>;
};

/** This bounds the load on a node that has the backups of many primaries. */
const concurrentShards = 4;
/** A failover, move or split interrupts a comparison, which is then repeated. */
const retries = { attemptsMax: 4, pauseMs: 1000 };
/** A node waits for the primary for three seconds, and its result is better than a timeout. */
const requestMs = { timeout: 10_000, hedge: 1000 };

/** Verification and repair of replicas, available as `client.admin.replicas`. */
export class ReplicaAdmin {
  static {
    checkArguments(ReplicaAdmin.prototype, replicaSignatures);
  }

  readonly #deps: ReplicaAdminDeps;

  /** @internal */
  constructor(deps: ReplicaAdminDeps) {
    this.#deps = deps;
  }

  /**
   * Compares every backup and read replica with its primary, while they take writes. Returns one
   * result for each shard, sorted by id.
   * @throws {CacheError} NOT_FOUND if the shard does not exist
   */
  async verify(options: VerifyOptions = {}): Promise<readonly ShardVerification[]> {
    // A result counts only while its shard keeps the same slots.
    const results = new Map<string, ShardVerification>();
    const resultOf = (shard: ShardStatus): ShardVerification =>
      results.get(nameOf(shard)) ?? unverified(shard.record.id, "changed");
    for (let attempt = 0; ; attempt++) {
      const shards = await this.#list(options);
      const due = shards.filter((shard) => wasInterrupted(resultOf(shard)));
      if (due.length === 0 || attempt === retries.attemptsMax) return shards.map(resultOf);
      if (attempt > 0) await this.#deps.sleep(retries.pauseMs, options.signal);
      let done = shards.reduce((sum, shard) => sum + resultOf(shard).progress, 0);
      const work = async (): Promise<void> => {
        for (let shard = due.shift(); shard !== undefined; shard = due.shift()) {
          for await (const report of this.#follow(shard.record.id, options)) {
            done += report.progress - resultOf(shard).progress;
            results.set(nameOf(shard), report);
            options.onProgress?.(Math.min(1, done / shards.length));
          }
        }
      };
      await Promise.all(Array.from({ length: concurrentShards }, work)).finally(() =>
        due.splice(0),
      );
    }
  }

  /**
   * Starts to rebuild the replica on `node` from empty. Check the verification's differences first,
   * since the primary may be the one that is wrong. `acceptLoss` allows discarding items at risk.
   * @throws {CacheError} CONFLICT if the verification is incomplete or outdated, if items are at
   * risk, or if writes need the replica
   */
  async repair(
    { shard, pass }: Pick<ShardVerification, "shard" | "pass">,
    node: string,
    options: AdminOptions & { readonly acceptLoss?: boolean | undefined } = {},
  ): Promise<void> {
    const request = { shard, pass, node, acceptLoss: options.acceptLoss === true };
    await this.#deps.calls.callWithRetry(admin.repairShard, request, options);
  }

  async #list({
    shard,
    onProgress: _,
    ...options
  }: VerifyOptions): Promise<readonly ShardStatus[]> {
    const all = await this.#deps.shards(options);
    const shards = all.filter(({ record }) => (shard ?? record.id) === record.id);
    if (shards.length > 0) return shards;
    if (shard === undefined) throw new CacheError("NO_PRIMARY", "the cluster has no shards yet");
    throw new CacheError("NOT_FOUND", `shard ${shard} not found`);
  }

  /** Yields the reports of one pass, up to its result. */
  async *#follow(shard: number, options: AdminOptions): AsyncGenerator<ShardVerification> {
    let report = await this.#poll(shard, "", options);
    while (report.state === "running") {
      yield report;
      const next = await this.#poll(shard, report.pass, options);
      // Losing the primary does not undo what it has found.
      const keepsFindings = next.pass === "" && report.differences.length > 0;
      report = keepsFindings ? { ...report, state: "diverged", reason: next.reason } : next;
    }
    yield report;
  }

  async #poll(shard: number, pass: string, options: AdminOptions): Promise<ShardVerification> {
    const timed = { ...options, timeoutMs: options.timeoutMs ?? requestMs.timeout };
    return verificationOf(
      await this.#deps.calls.query(admin.verifyShard, { shard, pass }, timed, requestMs.hedge),
    );
  }
}

function nameOf({ record: { id, slots } }: ShardStatus): string {
  return `${id} ${slots.lo} ${slots.hi}`;
}

function wasInterrupted({ state, reason }: ShardVerification): boolean {
  return state === "incomplete" && (reason === "changed" || reason === "no-primary");
}

function verificationOf(message: cache.v1.ShardVerification): ShardVerification {
  const { shard, pass, progress, primary, replicas, items } = message;
  const state = message.state as ShardVerification["state"];
  const reason = message.reason === "" ? undefined : (message.reason as IncompleteReason);
  const differences = (message.differences as cache.v1.ReplicaDifference[]).map((one) => {
    const { node, namespace, missing, extra, different, atRisk, damaged } = one;
    return { node, namespace, missing, extra, different, atRisk, damaged };
  });
  return { shard, pass, state, reason, progress, primary, replicas, items, differences };
}
