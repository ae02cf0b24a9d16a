// Splits hot or large shards automatically, and merges them again. Every few seconds the Raft
// leader collects the load of all primaries and starts at most one operation.

import { after, distantPast, type Instant } from "../../base/time.js";
import type { ControlState } from "../../core/control/state/control-state.js";
import { holdsItems } from "../../core/control/state/registry.js";
import type { NodeDriver } from "../../driver/node.js";
import type { Epoch, ShardId } from "../../model/ids.js";
import { expectationOf, type Member, type Shard } from "../../model/shard-map.js";
import type { AdminChangeOptions, AdminService } from "./admin-service.js";
import type { ClusterHotKeys, HotKeyReports } from "./hot-key-reports.js";
import { MergePolicy, type MergePolicyOptions } from "./merge-policy.js";
import type { Resharding } from "./resharding.js";
import { type LoadedShard, type LoadSample, SplitPolicy } from "./split-policy.js";
import type { ShardReport } from "./transfer-report.js";

export type AutoSplitOptions = MergePolicyOptions & {
  readonly node: NodeDriver;
  readonly admin: Pick<AdminService, "change">;
  readonly resharding: Pick<Resharding, "reports" | "splitShard" | "mergeShards">;
  readonly hotKeys: Pick<HotKeyReports, "query">;
  readonly everyMs?: number;
};

const defaultIntervalMs = 10_000;
/** A node below this utilization gains nothing from a split. */
const utilizationMin = 0.5;

type Sample = { readonly at: Instant; readonly epoch: Epoch; readonly requests: number };
type NodeLoads = Pick<ClusterHotKeys, "busy" | "keys">;

/** The responses to one poll. */
type Reports = {
  readonly at: Instant;
  readonly shards: ReadonlyMap<ShardId, ShardReport>;
  readonly nodeLoads: NodeLoads;
};

/** Runs on every node, but acts only on the leader. */
export class AutoSplit {
  readonly #options: AutoSplitOptions;
  #policies: { readonly split: SplitPolicy; readonly merge: MergePolicy } | undefined;
  #nextPollAt: Instant = distantPast;
  readonly #samples = new Map<ShardId, Sample>();
  /** The new half of a hot shard, while both primaries are on the same node. */
  #hotHalf: ShardId | undefined;

  constructor(options: AutoSplitOptions) {
    this.#options = options;
    options.node.onTick((now) => this.#tick(now));
  }

  #tick(at: Instant): void {
    const { node, resharding, hotKeys, above, everyMs = defaultIntervalMs } = this.#options;
    if (at < this.#nextPollAt) return;
    const deadline = after(at, everyMs);
    this.#nextPollAt = deadline;
    const isEnabled = above !== undefined || node.state.settings.autoSplit;
    if (node.leader !== node.self || !isEnabled) {
      this.#samples.clear();
      this.#policies = undefined;
      this.#hotHalf = undefined;
      return;
    }
    hotKeys.query(deadline, (nodeLoads) => {
      resharding.reports(deadline, (state, shards) => {
        if (node.leader === node.self) this.#evaluate(state, { at, shards, nodeLoads });
      });
    });
  }

  #evaluate(state: ControlState, reports: Reports): void {
    const loads = state.shards.flatMap((shard) => this.#loadOf(shard, reports) ?? []);
    // Skip the check while operations are running, or if missing reports would skew the mean.
    if (state.inProgress.size > 0 || loads.length < state.shards.length) return;
    if (this.#handOverHalf(state, reports.nodeLoads)) return;
    const memories = [...state.nodes.values()]
      .filter((node) => node.state === "ACTIVE" && holdsItems(node))
      .map(({ memoryBytes }) => memoryBytes);
    const options = this.#options;
    this.#policies ??= { split: new SplitPolicy(options), merge: new MergePolicy(options) };
    const sample = { loads, memories, isAutomatic: state.settings.autoSplit };
    const choice = this.#policies.split.next(sample);
    if (choice === undefined) {
      this.#merge(this.#policies.merge, sample, reports.at);
      return;
    }
    const { shard, measure, reason } = choice;
    const { node, resharding } = options;
    const request = { shard, at: undefined, reason, isAutomatic: true };
    resharding.splitShard(request, this.#changeOptions(), ({ ok }) => {
      node.options.ports.logger.info("split a shard automatically", { shard, reason, done: ok });
      if (ok && measure === "requestsPerSecond") this.#hotHalf = state.shards.length as ShardId;
    });
  }

  #merge(policy: MergePolicy, sample: LoadSample, now: Instant): void {
    const choice = policy.next(sample, now);
    if (choice === undefined) return;
    const { node, resharding } = this.#options;
    resharding.mergeShards(choice, this.#changeOptions(), ({ ok }) => {
      node.options.ports.logger.info("merging shards automatically", { ...choice, begun: ok });
    });
  }

  /** A split alone does not reduce the node's load. Returns whether a handover was requested. */
  #handOverHalf({ shards }: ControlState, { busy }: NodeLoads): boolean {
    const shard = this.#hotHalf === undefined ? undefined : shards[this.#hotHalf];
    this.#hotHalf = undefined;
    if (shard?.primary === undefined || shard.chosen !== undefined) return false;
    const utilizationOf = ({ node }: Member): number => busy.get(node) ?? 1;
    const [to] = shard.inSync.toSorted((a, b) => utilizationOf(a) - utilizationOf(b));
    if (to === undefined || utilizationOf(to) >= utilizationOf(shard.primary)) return false;
    const items = [{ expect: expectationOf(shard), to }];
    const command = {
      kind: "begin-hand-over",
      items,
      reason: "spreading load after splitting a hot shard",
    } as const;
    this.#options.admin.change(command, this.#changeOptions(), () => undefined);
    return true;
  }

  #changeOptions(): AdminChangeOptions {
    const now = this.#options.node.options.ports.clock.now();
    return { requestId: "", basisIndex: 0, deadline: after(now, defaultIntervalMs) };
  }

  #loadOf(shard: Shard, { at, shards, nodeLoads }: Reports): LoadedShard | undefined {
    const report = shards.get(shard.id);
    if (report === undefined || shard.primary === undefined) return undefined;
    const { requests, bytes } = report;
    const before = this.#samples.get(shard.id);
    this.#samples.set(shard.id, { at, epoch: shard.epoch, requests });
    // Counters of another primary or a new stream cannot be compared.
    const isSame = before?.epoch === shard.epoch && at > before.at;
    const requestsPerSecond = isSame ? ((requests - before.requests) * 1000) / (at - before.at) : 0;
    const isBusy = (nodeLoads.busy.get(shard.primary.node) ?? 0) >= utilizationMin;
    const isOverloaded = isBusy && !nodeLoads.keys.some((key) => key.shard === shard.id);
    return { shard, bytes, requestsPerSecond, isOverloaded };
  }
}
