// Implements the `Metrics` interface for Prometheus. `renderMetrics` writes all of Holdfast's
// metrics; prom-client adds those of the Node.js process.

import { collectDefaultMetrics, Registry } from "prom-client";
import type { MetricLabels, Metrics } from "../ports/metrics.js";
import { type DurationRow, type Family, type Row, renderMetrics } from "./exposition.js";
import { metricHelp, unlabeledCounters } from "./metric-help.js";

type Series = { readonly labels: MetricLabels; value: number };

/** A metric whose values this class stores. Its series are keyed by their label values. */
type StoredMetric = {
  readonly labelNames: readonly string[];
  readonly series: Map<string, Series>;
};

/** A metric whose values another component supplies. */
type ExternalMetric = {
  readonly name: string;
  readonly kind: "counter" | "gauge";
  readonly help?: string;
};

/** Metrics are created on first use. That use also fixes their label names. */
export class PrometheusMetrics implements Metrics {
  readonly #registry = new Registry();
  readonly #stored = new Map<string, StoredMetric>();
  /** Each metric's current rows, by name. */
  readonly #families = new Map<string, () => Family>();
  #isProcessWatched = false;

  constructor() {
    for (const name of unlabeledCounters) this.count(name, 0);
  }

  get contentType(): string {
    return this.#registry.contentType;
  }

  /**
   * All metrics in Prometheus's text format.
   * @param visible selects the namespaces whose rows are included
   */
  async render(visible?: { has(namespace: string): boolean }): Promise<Buffer> {
    this.#watchProcess();
    const isVisible = ({ namespace }: MetricLabels): boolean =>
      namespace === undefined || visible === undefined || visible.has(String(namespace));
    const families = [...this.#families.values()].map((family) => family());
    const processMetrics = Buffer.from(`${await this.#registry.metrics()}\n`);
    return Buffer.concat([processMetrics, await renderMetrics(families, isVisible)]);
  }

  /** Returns the metrics as text. */
  async text(): Promise<string> {
    return (await this.render()).toString();
  }

  count(name: string, amount = 1, labels: MetricLabels = {}): void {
    this.#getSeries("counter", name, labels).value += amount;
  }

  gauge(name: string, value: number, labels: MetricLabels = {}): void {
    this.#getSeries("gauge", name, labels).value = value;
  }

  /**
   * Replaces all rows of a metric. Omitted rows are removed.
   * @param kind a counter's values are totals that were counted elsewhere
   */
  setRows(
    { name, kind, help = metricHelp[name] ?? name }: ExternalMetric,
    rows: readonly Row[],
  ): void {
    this.#families.set(name, () => ({ name, kind, help, rows }));
  }

  /** Removes the series of {@link count} and {@link gauge} whose subject no longer exists. */
  removeSeries(isObsolete: (labels: MetricLabels) => boolean): void {
    for (const { series } of this.#stored.values()) {
      for (const [key, { labels }] of series) if (isObsolete(labels)) series.delete(key);
    }
  }

  /** Adds a histogram in seconds of durations that are counted elsewhere. */
  addDurations(name: string, rows: () => Iterable<DurationRow>): void {
    const help = metricHelp[name] ?? name;
    this.#families.set(name, () => ({ name, kind: "histogram", help, rows: rows() }));
  }

  /**
   * Node.js's own metrics wake the process a hundred times a second, so they start on first use.
   */
  #watchProcess(): void {
    if (this.#isProcessWatched) return;
    this.#isProcessWatched = true;
    collectDefaultMetrics({ register: this.#registry });
  }

  #getSeries(kind: "counter" | "gauge", name: string, given: MetricLabels): Series {
    const { labelNames, series } = this.#stored.get(name) ?? this.#register(kind, name, given);
    const key = labelNames.map((label) => given[label] ?? "").join("\0");
    let found = series.get(key);
    if (found === undefined) {
      const labels = Object.fromEntries(labelNames.map((label) => [label, given[label] ?? ""]));
      found = { labels, value: 0 };
      series.set(key, found);
    }
    return found;
  }

  #register(kind: "counter" | "gauge", name: string, labels: MetricLabels): StoredMetric {
    const metric: StoredMetric = { labelNames: Object.keys(labels), series: new Map() };
    const help = metricHelp[name] ?? name;
    this.#stored.set(name, metric);
    this.#families.set(name, () => ({ name, kind, help, rows: metric.series.values() }));
    return metric;
  }
}
