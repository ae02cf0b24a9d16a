// One pass of a primary over its shard, which compares each backup and read replica with it
// (PROTOCOL §6.9). Checks travel between the records, so both sides hash the same state.

import type { Instant } from "../../../base/time.js";
import type { Member } from "../../../model/shard-map.js";
import { scanEnd } from "../../../model/shard-store.js";
import type {
  IncompleteReason,
  ReplicaDifference,
  ShardVerification,
} from "../../../model/verification.js";
import type { LogSender } from "../log-sender.js";
import type { CheckResult } from "../message.js";
import type { ReplicaProgress } from "../progress.js";
import type { ReplicaData } from "../replica-data.js";
import { Comparison, retryMs } from "./comparison.js";
import { checksumOf, type Findings } from "./range-check.js";

export type PassOptions = {
  readonly id: string;
  readonly seed: number;
  readonly itemsPerRange: number;
  /** Called after each compared range. It must not call back into the replica. */
  readonly onCompared: () => void;
};

/** A primary without other replicas is its own target, to find damaged collections. */
type Target = { readonly replica: ReplicaProgress | undefined; readonly comparison: Comparison };

export class Pass {
  readonly id: string;
  readonly #options: PassOptions;
  readonly #data: ReplicaData;
  readonly #sender: LogSender;
  readonly #targets: readonly Target[];
  readonly #replicaChanges: number;
  #turn = 0;

  constructor(data: ReplicaData, sender: LogSender, options: PassOptions) {
    this.id = options.id;
    this.#options = options;
    this.#data = data;
    this.#sender = sender;
    this.#replicaChanges = sender.replicaChanges;
    const replicas = sender.verifiable.length > 0 ? sender.verifiable : [undefined];
    this.#targets = replicas.map((replica) => ({
      replica,
      comparison: new Comparison(options.seed),
    }));
  }

  get isRunning(): boolean {
    return this.#targets.some(({ comparison }) => comparison.isRunning);
  }

  /** Whether a replica has been added, removed or rebuilt since the pass began. */
  get isOutdated(): boolean {
    return this.#sender.replicaChanges !== this.#replicaChanges;
  }

  get hasFindings(): boolean {
    return this.#targets.some(({ comparison: { findings, primaryFindings } }) => {
      return findings.byNamespace.size + primaryFindings.byNamespace.size > 0;
    });
  }

  /** Checks one range of one replica. Returns false if all must wait. */
  step(now: Instant): boolean {
    for (let left = this.#targets.length; left > 0; left--) {
      const target = this.#targets[this.#turn++ % this.#targets.length];
      if (target !== undefined && this.#check(target, now)) return true;
    }
    return false;
  }

  receive(from: Member, result: CheckResult, now: Instant): void {
    const sender = this.#sender.progressOf(from);
    const target = sender && this.#targets.find(({ replica }) => replica === sender);
    if (!this.isOutdated && target?.comparison.receive(result, now)) this.#options.onCompared();
  }

  abort(reason: IncompleteReason): void {
    for (const { comparison } of this.#targets) comparison.fail(reason);
  }

  report(): ShardVerification {
    const { self, store } = this.#data;
    const all = this.#targets.map(({ comparison }) => comparison);
    const replicas = this.#targets.flatMap(({ replica }) => replica?.member.node ?? []);
    const failure = all.find((one) => one.failure !== undefined)?.failure;
    const reason = failure ?? (replicas.length === 0 ? "no-backup" : undefined);
    const furthest = all.reduce((a, b) => (b.hashes > a.hashes ? b : a));
    const differences = this.#targets.flatMap(({ replica, comparison }) => {
      return replica === undefined ? [] : this.#rowsOf(replica.member, comparison.findings);
    });
    // ⚑ silence-is-not-equal
    const withoutFindings = reason === undefined ? "equal" : "incomplete";
    return {
      shard: store.shard,
      pass: this.id,
      state: this.isRunning ? "running" : this.hasFindings ? "diverged" : withoutFindings,
      reason,
      progress: all.reduce((sum, { hashes }) => sum + hashes, 0) / (all.length * scanEnd),
      primary: self.node,
      replicas,
      items: furthest.items,
      differences: [...this.#rowsOf(self, furthest.primaryFindings), ...differences],
    };
  }

  #check({ replica, comparison }: Target, now: Instant): boolean {
    const range = comparison.next(now);
    if (range === undefined) return false;
    const { seed, itemsPerRange: itemsMax } = this.#options;
    const { from } = range;
    const isReady = replica === undefined || this.#sender.prepareCheck(replica, now);
    const digest = isReady
      ? this.#data.store.digestRange({ from, to: range.to, seed, itemsMax })
      : undefined;
    if (digest === undefined) {
      const isSilent = replica?.isSilent(retryMs.lost, now) === true;
      comparison.recordStall(isSilent ? "unresponsive" : "catching-up", now);
      return false;
    }
    const { to, items } = digest;
    if (replica === undefined) {
      comparison.recordSent(0, range, digest, now);
      comparison.receive({ id: 0, to, digests: undefined }, now);
    } else {
      const id = this.#sender.sendCheck(replica, { from, to, seed, checksum: checksumOf(items) });
      comparison.recordSent(id, range, digest, now);
    }
    return true;
  }

  #rowsOf({ node }: Member, { byNamespace }: Findings): ReplicaDifference[] {
    const rows = Array.from(byNamespace, ([id, counts]) => {
      return { node, namespace: this.#data.store.configOf(id)?.name ?? `#${id}`, ...counts };
    });
    return rows.sort((a, b) => (a.namespace < b.namespace ? -1 : 1));
  }
}
