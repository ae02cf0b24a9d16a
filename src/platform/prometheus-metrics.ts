// Implements the port `Metrics` with prom-client, in its own registry.

import { Counter, collectDefaultMetrics, Gauge, Histogram, Registry } from "prom-client";
import type { MetricLabels, Metrics } from "../ports/metrics.js";
import { type DurationRow, exposition, type Family, type Row } from "./exposition.js";
import { metricHelp, plainTotals } from "./metric-help.js";

/** Upper bounds of the histogram buckets in milliseconds: from a local read to a slow failover. */
const bucketsMs = [0.1, 0.25, 0.5, 1, 2.5, 5, 10, 25, 50, 100, 250, 500, 1000, 2500, 5000];

type Metric = Counter<string> | Gauge<string> | Histogram<string>;

/** A metric that is counted elsewhere. */
type ShownMetric = {
  readonly name: string;
  readonly kind: "counter" | "gauge";
  readonly help?: string;
};

/** Metrics are created on first use. That use also fixes their label names. */
export class PrometheusMetrics implements Metrics {
  readonly #registry = new Registry();
  readonly #metrics = new Map<string, { readonly metric: Metric; readonly labels: string[] }>();

  /** What is counted elsewhere. */
  readonly #shown = new Map<string, Family>();
  readonly #durations: (() => Family)[] = [];
  #isProcessWatched = false;

  /** @param labels added to every metric, for example the node's id */
  constructor(labels: MetricLabels = {}) {
    this.#registry.setDefaultLabels(labels);
    for (const name of plainTotals) this.count(name, 0);
  }

  get contentType(): string {
    return this.#registry.contentType;
  }

  /**
   * All metrics in Prometheus's text format.
   * @param seen leaves out the rows of all other namespaces
   */
  async page(seen?: { has(namespace: string): boolean }): Promise<Buffer> {
    this.#watchProcess();
    const isShown = ({ namespace }: MetricLabels): boolean =>
      namespace === undefined || seen === undefined || seen.has(String(namespace));
    const families = [...this.#shown.values(), ...this.#durations.map((family) => family())];
    const own = Buffer.from(`${await this.#registry.metrics()}\n`);
    return Buffer.concat([own, await exposition(families, isShown)]);
  }

  /** The same as text. */
  async text(): Promise<string> {
    return (await this.page()).toString();
  }

  count(name: string, amount = 1, labels: MetricLabels = {}): void {
    const { metric, values } = this.#metric("counter", name, labels);
    if (metric instanceof Counter) metric.inc(values, amount);
  }

  gauge(name: string, value: number, labels: MetricLabels = {}): void {
    const { metric, values } = this.#metric("gauge", name, labels);
    if (metric instanceof Gauge) metric.set(values, value);
  }

  observe(name: string, milliseconds: number, labels: MetricLabels = {}): void {
    const { metric, values } = this.#metric("histogram", name, labels);
    if (metric instanceof Histogram) metric.observe(values, milliseconds);
  }

  /**
   * Replaces all rows of a metric. Rows that are no longer given disappear.
   * @param kind a counter's values are totals that were counted elsewhere
   */
  show({ name, kind, help = metricHelp[name] ?? name }: ShownMetric, rows: readonly Row[]): void {
    this.#shown.set(name, { name, kind, help, rows });
  }

  /** Adds a histogram in seconds of durations that are counted elsewhere. */
  addDurations(name: string, rows: () => Iterable<DurationRow>): void {
    const help = metricHelp[name] ?? name;
    this.#durations.push(() => ({ name, kind: "histogram", help, rows: rows() }));
  }

  /**
   * Node.js's own metrics wake the process a hundred times a second, so they start on first use.
   */
  #watchProcess(): void {
    if (this.#isProcessWatched) return;
    this.#isProcessWatched = true;
    collectDefaultMetrics({ register: this.#registry });
  }

  /** The metric of this name, and the given labels that it has. */
  #metric(
    kind: "counter" | "gauge" | "histogram",
    name: string,
    labels: MetricLabels,
  ): { metric: Metric; values: MetricLabels } {
    const present = this.#metrics.get(name);
    if (present !== undefined) {
      const values: Record<string, string> = {};
      for (const label of present.labels) values[label] = labels[label] ?? "";
      return { metric: present.metric, values };
    }
    const labelNames = Object.keys(labels);
    const help = metricHelp[name] ?? name;
    const base = { name, help, labelNames, registers: [this.#registry] };
    const metric =
      kind === "counter"
        ? new Counter(base)
        : kind === "gauge"
          ? new Gauge(base)
          : new Histogram({ ...base, buckets: bucketsMs });
    this.#metrics.set(name, { metric, labels: labelNames });
    return { metric, values: labels };
  }
}
