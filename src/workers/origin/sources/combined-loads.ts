// Loads the keys that one table receives in a turn of the event loop with one query. That query
// begins after all of their load leases were granted, so no key gets a row from before its lease.
// A key whose result the query cannot settle is loaded alone, so one bad key or row fails no other.

import { appendTo } from "../../../base/maps.js";
import { TurnBatch } from "../../../base/turn-batch.js";
import type { Database } from "../../postgres/database.js";
import { statementMsFor } from "../../postgres/pooled-cancel.js";
import type { SourceItem } from "./source.js";
import { itemOf, type LoadedRow, type TableRows } from "./table-rows.js";

/** PostgreSQL accepts 65,535 parameters, and an index has at most 32 columns. */
const keysMax = 1000;
const keyBytesMax = 256 * 1024;
/**
 * One slow row, or one locked partition, delays the whole query. After this share of the shortest
 * timeout, the keys are therefore also loaded alone, and each takes its first result.
 */
const patienceShare = 0.25;
const patienceMsMax = 5000;

export type CombinedLoadsDeps = {
  readonly database: Pick<Database, "rows">;
  readonly table: TableRows;
  readonly loadAlone: (key: string, signal: AbortSignal) => Promise<SourceItem | undefined>;
  /** Whether a row that was not found may exist anyway. */
  readonly mayHideRows: () => Promise<boolean>;
};

type Load = {
  readonly key: string;
  /** The values of the key's columns. */
  readonly values: readonly string[];
  readonly signal: AbortSignal;
  readonly resolve: (item: SourceItem | undefined) => void;
  readonly reject: (error: unknown) => void;
  /** Whether it has a result, or a query of its own. */
  isHandled: boolean;
};

export class CombinedLoads {
  readonly #deps: CombinedLoadsDeps;
  readonly #batch = new TurnBatch<Load>(
    {
      defer: setImmediate,
      itemsMax: keysMax,
      bytesMax: keyBytesMax,
      bytesOf: ({ key }) => key.length,
    },
    (loads) => void this.#run(loads),
  );

  constructor(deps: CombinedLoadsDeps) {
    this.#deps = deps;
  }

  load(key: string, signal: AbortSignal): Promise<SourceItem | undefined> {
    const [values, another] = this.#deps.table.key.readings(key);
    // The readings of an ambiguous key are tried in order.
    if (values === undefined || another !== undefined) return this.#deps.loadAlone(key, signal);
    return new Promise((resolve, reject) => {
      this.#batch.add({ key, values, signal, resolve, reject, isHandled: false });
    });
  }

  async #run(loads: readonly Load[]): Promise<void> {
    const loadRestAlone = (): void => {
      for (const load of loads) {
        if (!load.isHandled)
          this.#deps.loadAlone(load.key, load.signal).then(load.resolve, load.reject);
        load.isHandled = true;
      }
    };
    if (loads.length > 1) {
      const timeouts = loads.map(({ signal }) => statementMsFor(signal));
      const { signal } = loads[timeouts.indexOf(Math.max(...timeouts))] as Load;
      const patienceMs = Math.min(patienceMsMax, patienceShare * Math.min(...timeouts));
      const timer = setTimeout(loadRestAlone, patienceMs);
      // The keys' own queries show which of them an error belongs to.
      await this.#query(loads, signal).catch(() => undefined);
      clearTimeout(timer);
    }
    loadRestAlone();
  }

  async #query(loads: readonly Load[], signal: AbortSignal): Promise<void> {
    const { database, table, mayHideRows } = this.#deps;
    const values = loads.flatMap((load) => load.values);
    const found = new Map<unknown, LoadedRow[]>();
    for (const row of await database.rows<LoadedRow>(
      table.selectManySql(loads.length),
      values,
      signal,
    ))
      appendTo(found, table.keyOf(row), row);
    const missing: Load[] = [];
    for (const load of loads) {
      const [row, another] = found.get(load.key) ?? [];
      if (row === undefined) missing.push(load);
      else if (another === undefined) settle(load, itemOf(table, row, load.key));
    }
    if (missing.length === 0 || (await mayHideRows())) return;
    for (const load of missing) settle(load, undefined);
  }
}

function settle(load: Load, item: SourceItem | undefined): void {
  load.isHandled = true;
  load.resolve(item);
}
