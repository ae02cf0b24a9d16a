// Logs on a shard's primary which items an outage has made stale, and reports the consequences
// (PROTOCOL §12).

import type { Instant } from "../../base/time.js";
import type { Command } from "../../core/control/commands/command.js";
import type { ControlState } from "../../core/control/state/control-state.js";
import type { DataRecord } from "../../model/data-record.js";
import type { Shard } from "../../model/shard-map.js";
import type { ImportLossReports } from "./import-loss-reports.js";
import type { LinkRecords } from "./link-records.js";
import {
  distrustCopiesVersion,
  type Outage,
  type OutageStore,
  outageRecords,
  type StaleRecord,
  staleReport,
} from "./outage.js";

type OutageLogOptions = {
  readonly store: OutageStore;
  readonly links: Pick<LinkRecords, "forOutage">;
  readonly importLosses: Pick<ImportLossReports, "onStale">;
  readonly state: () => ControlState;
  readonly slots: () => Shard["slots"];
  readonly log: (records: readonly DataRecord[], now: Instant) => void;
  readonly submit: (command: Command) => void;
};

export class OutageLog {
  readonly #options: OutageLogOptions;
  #postponed: readonly StaleRecord[] = [];

  constructor(options: OutageLogOptions) {
    this.#options = options;
  }

  /**
   * The first primary after a full cluster outage logs the outage first: the database may have
   * changed meanwhile, without any invalidation. So does a promoted read replica, which may lack
   * acknowledged writes.
   */
  record(shard: Shard, state: ControlState, outage: Outage, now: Instant): void {
    const { store, links, log, submit } = this.#options;
    const { records, postponed } = outageRecords(state, outage, store);
    // ⚑ long-outage-is-distrusted
    this.logStale(records, now);
    this.#postponed = [...this.#postponed, ...postponed];
    const report = staleReport(state, outage, { store, shard });
    if (report !== undefined) submit(report);
    const staleIds = [...records, ...postponed].flatMap(({ namespaces }) => namespaces);
    const gaps = links.forOutage(staleIds, outage.beganStale);
    if (gaps.length > 0) log(gaps, now);
  }

  logStale(records: readonly StaleRecord[], now: Instant): void {
    const { log, importLosses, slots } = this.#options;
    log(records, now);
    // ⚑ stale-items-are-import-losses
    importLosses.onStale(records, slots());
  }

  /** Primary only. Logs the records that have waited for the cluster version to rise. */
  logPostponed(now: Instant): void {
    if (this.#postponed.length === 0) return;
    if (this.#options.state().clusterVersion < distrustCopiesVersion) return;
    this.logStale(this.#postponed, now);
    this.#postponed = [];
  }
}
