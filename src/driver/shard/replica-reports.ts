// Dispatches the reports of local replicas: in-sync set changes and lost writes go to the Raft log,
// and replication events go to the logger and the metrics.

import { allHandled, unreachable } from "../../base/assert.js";
import type { Instant } from "../../base/time.js";
import type { Command } from "../../core/control/commands/command.js";
import type { ControlState } from "../../core/control/state/control-state.js";
import type { ReplicaEvent, ReplicaReady } from "../../core/replication/ready.js";
import type { Epoch, ShardId } from "../../model/ids.js";
import {
  hasMember,
  type Member,
  memberText,
  type Shard,
  sameMember,
} from "../../model/shard-map.js";
import type { Clock } from "../../ports/clock.js";
import type { Logger } from "../../ports/logger.js";
import type { Metrics } from "../../ports/metrics.js";
import type { ShardDriver } from "./shard-driver.js";
import { ShardEvents } from "./shard-events.js";

export type ReplicaReportsOptions = {
  readonly self: Member;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: Metrics;
  /** Whether the leader has recently confirmed this process's lease. */
  readonly confirmedRecently: () => boolean;
  /** Submits a command. With `retry`, repeats it until it is in the Raft log. */
  readonly submit: (command: Command, retry: boolean) => void;
};

export class ReplicaReports {
  /** Combines equal log messages of many shards into one line. */
  readonly events: ShardEvents;
  /** The loss records of the current control state. */
  losses: ControlState["losses"] = [];
  readonly #options: ReplicaReportsOptions;

  constructor(options: ReplicaReportsOptions) {
    this.#options = options;
    this.events = new ShardEvents(options.logger);
  }

  /** Handles the output of one replica. */
  handle({ shard, record, importLosses }: ShardDriver, ready: ReplicaReady): void {
    const { self, submit, clock, metrics } = this.#options;
    // The caller handles the release and the notes.
    const { released: _released, notes: _notes, ...reports } = ready;
    const { proposals, lateStandby, promotion, lossReports, events, dropped, ...rest } = reports;
    allHandled(rest);
    for (const { expect, inSync } of proposals) {
      // An isolated primary is about to be replaced by the replicas that it considers dead. The
      // proposal is repeated later.
      const shrinks = record?.inSync.some((member) => !hasMember(inSync, member));
      // ⚑ in-sync-kept-while-isolated
      if (shrinks && !this.#options.confirmedRecently()) continue;
      submit({ kind: "change-in-sync", expect, by: self, inSync }, false);
    }
    // Likewise, an isolated primary is about to be replaced by its standby.
    if (lateStandby !== undefined && this.#options.confirmedRecently()) {
      submit({ kind: "end-standby", shard, since: lateStandby.since, by: self }, false);
    }
    if (promotion !== undefined) {
      submit({ kind: "report-promotion", shard, ...promotion }, true);
      const message = "standbys took over, and dropped the items that they had missed";
      this.events.record(shard, { level: "warn", message, counts: promotion.items }, clock.now());
    }
    for (const loss of lossReports) {
      if (this.#isReportDue(shard, loss.fromEpoch)) {
        submit({ kind: "report-loss", shard, by: self, ...loss }, true);
      }
      if (loss.lostCount === 0) continue;
      const { lostCount, ...fields } = loss;
      const message = "unreplicated writes of a former primary were lost";
      const event = { level: "warn", message, fields, counts: { lostCount } } as const;
      this.events.record(shard, event, clock.now());
    }
    for (const event of events) {
      this.#record(shard, event);
      if (event.kind !== "lost-keys-invalidated" || record === undefined) continue;
      // ⚑ lost-writes-are-import-losses
      importLosses.onLostWrites(event.records, record.slots);
    }
    for (const { reason } of dropped) {
      metrics.count("holdfast_replication_dropped_total", 1, { reason });
    }
  }

  /** Logs the replicas that left the in-sync set of a shard whose primary is this process. */
  recordShrink(before: Shard | undefined, shard: Shard, now: Instant): void {
    const { self } = this.#options;
    if (before?.epoch !== shard.epoch || !sameMember(shard.primary, self)) return;
    for (const member of before.inSync) {
      if (hasMember(shard.inSync, member)) continue;
      const fields = { member: memberText(member) };
      const message = "replicas left the in-sync set";
      this.events.record(shard.id, { level: "warn", message, fields }, now);
    }
  }

  recordDroppedItems(shard: ShardId, items: number): void {
    const { clock, metrics } = this.#options;
    metrics.count("holdfast_invalid_items_dropped_total", items);
    const message = "dropped items with invalid tags that an older release stored";
    this.events.record(shard, { level: "warn", message, counts: { items } }, clock.now());
  }

  /** Whether a loss record still needs this process's count. Always false after a handover. */
  #isReportDue(shard: ShardId, fromEpoch: Epoch): boolean {
    return this.losses.some(
      (loss) =>
        loss.shard === shard &&
        loss.fromEpoch === fromEpoch &&
        loss.lostCount === "unknown" &&
        sameMember(loss.from, this.#options.self),
    );
  }

  #record(shard: ShardId, event: ReplicaEvent): void {
    const { clock, metrics } = this.#options;
    const now = clock.now();
    metrics.count("holdfast_replication_events_total", 1, { kind: event.kind });
    switch (event.kind) {
      case "rewound": {
        const { keysFetched } = event;
        metrics.count("holdfast_rewind_keys_fetched_total", keysFetched);
        const message = "replicas rolled back diverged writes";
        this.events.record(shard, { level: "info", message, counts: { keysFetched } }, now);
        return;
      }
      case "needs-full": {
        const message = "replicas need a full resynchronization";
        const level =
          event.reason === "cannot-apply" || event.reason === "no-room" ? "warn" : "info";
        const { reason, detail } = event;
        const fields = reason === "cannot-apply" ? { reason, detail } : { reason };
        this.events.record(shard, { level, message, fields }, now);
        return;
      }
      case "loss-uncounted": {
        const message = "unreplicated writes of a former primary were lost and cannot be counted";
        const fields = { fromEpoch: event.fromEpoch };
        this.events.record(shard, { level: "warn", message, fields }, now);
        return;
      }
      case "snapshot-begun":
      case "caught-up":
      case "lost-keys-invalidated":
      case "lagging":
        this.events.record(shard, { level: "debug", message: event.kind }, now);
        return;
      default:
        unreachable(event);
    }
  }
}
