// The interface for recording metrics: counters and gauges by name and labels.

export type MetricLabels = Readonly<Record<string, string>>;

/** Names are in Prometheus style, `holdfast_…`. */
export type Metrics = {
  count(name: string, amount?: number, labels?: MetricLabels): void;
  gauge(name: string, value: number, labels?: MetricLabels): void;
};
