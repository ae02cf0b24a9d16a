// Request metrics by listener and operation, and optionally by namespace.

import { Latencies } from "../../base/latencies.js";
import { getOrCreate } from "../../base/maps.js";
import type { DurationRow } from "../../platform/exposition.js";
import type { PrometheusMetrics } from "../../platform/prometheus-metrics.js";
import type { MeteredRequests, RequestMeter } from "../../service/traffic/request-meter.js";

type RequestRow = Pick<
  MeteredRequests,
  "door" | "failures" | "latencies" | "namespace" | "operation"
>;

export class RequestGauges {
  readonly #meter: RequestMeter;
  readonly #byNamespace: boolean;

  constructor(meter: RequestMeter, byNamespace: boolean) {
    this.#meter = meter;
    this.#byNamespace = byNamespace;
  }

  *durations(): Iterable<DurationRow> {
    for (const row of this.#rows()) yield { labels: labelsOf(row), latencies: row.latencies };
  }

  measure(metrics: PrometheusMetrics): void {
    this.#meter.prune();
    const failures = Array.from(this.#rows(), (row) => {
      return { labels: labelsOf(row), value: row.failures };
    });
    metrics.setRows({ name: "holdfast_request_failures_total", kind: "counter" }, failures);
  }

  #rows(): Iterable<RequestRow> {
    return this.#byNamespace ? this.#meter.rows() : sumNamespaces(this.#meter.rows());
  }
}

function labelsOf({ door, operation, namespace }: RequestRow) {
  return { door, operation, namespace };
}

/** The rows of all namespaces together. */
function sumNamespaces(rows: Iterable<RequestRow>): Iterable<RequestRow> {
  const sums = new Map<string, RequestRow & { failures: number }>();
  for (const { door, operation, failures, latencies } of rows) {
    const key = `${door} ${operation}`;
    const sum = getOrCreate(sums, key, () => ({
      door,
      operation,
      namespace: "",
      failures: 0,
      latencies: new Latencies(),
    }));
    sum.failures += failures;
    sum.latencies.merge(latencies);
  }
  return sums.values();
}
