// Writes metrics in Prometheus's text format. A thousand namespaces produce a hundred thousand
// lines, so it yields to the event loop between slices.

import { bucketLowerBound, type Latencies, latencyBuckets } from "../base/latencies.js";
import type { MetricLabels } from "../ports/metrics.js";
import { TimeSlicer } from "./time-slicer.js";

export type Row = { readonly labels: MetricLabels; readonly value: number };
export type DurationRow = { readonly labels: MetricLabels; readonly latencies: Latencies };

export type Family = { readonly name: string; readonly help: string } & (
  | { readonly kind: "counter" | "gauge"; readonly rows: Iterable<Row> }
  | { readonly kind: "histogram"; readonly rows: Iterable<DurationRow> }
);

/** Every second bucket, from 64 µs to 8 s: more would only slow down scrapes. */
const bounds = Array.from({ length: latencyBuckets }, (_, at) => at)
  .filter((at) => at % 2 === 0 && at >= 12 && at <= 46)
  .map((at) => ({ at, le: `le="${Number((bucketLowerBound(at) / 1000).toPrecision(6))}"` }));

/** The number of characters encoded per chunk. */
const chunkLength = 64 * 1024;

/** @param isVisible whether the caller is authorized to see a row with these labels */
export async function renderMetrics(
  families: Iterable<Family>,
  isVisible: (labels: MetricLabels) => boolean,
): Promise<Buffer> {
  const slices = new TimeSlicer();
  const chunks: Buffer[] = [];
  let text = "";
  for (const { name, help, kind, rows } of families) {
    const escaped = help.replace(/\\/g, "\\\\").replace(/\n/g, "\\n");
    let head = `# HELP ${name} ${escaped}\n# TYPE ${name} ${kind}\n`;
    for (const row of rows) {
      if (!isVisible(row.labels)) continue;
      text += head + ("latencies" in row ? durationLines(name, row) : sampleLine(name, row));
      head = "";
      // Encoding all of it at once would take as long as several slices.
      if (text.length > chunkLength) {
        chunks.push(Buffer.from(text));
        text = "";
      }
      if (slices.shouldYield) await slices.pause();
    }
  }
  return Buffer.concat([...chunks, Buffer.from(text)]);
}

function sampleLine(name: string, { labels, value }: Row): string {
  const text = labelsText(labels);
  return `${name}${text === "" ? "" : `{${text}}`} ${valueText(value)}\n`;
}

function durationLines(name: string, { labels, latencies }: DurationRow): string {
  const labelList = labelsText(labels);
  const prefix = labelList === "" ? "" : `${labelList},`;
  const { counts, totalMs } = latencies;
  let count = 0;
  let next = 0;
  let text = "";
  for (const { at, le } of bounds) {
    for (; next < at; next++) count += counts[next] ?? 0;
    text += `${name}_bucket{${prefix}${le}} ${count}\n`;
  }
  for (; next < counts.length; next++) count += counts[next] ?? 0;
  const braces = labelList === "" ? "" : `{${labelList}}`;
  return (
    `${text}${name}_bucket{${prefix}le="+Inf"} ${count}\n` +
    `${name}_sum${braces} ${totalMs / 1000}\n${name}_count${braces} ${count}\n`
  );
}

function labelsText(labels: MetricLabels): string {
  let text = "";
  for (const name in labels) {
    const value = String(labels[name]).replace(/[\\"\n]/g, (one) => escapes[one] ?? one);
    text += `${text === "" ? "" : ","}${name}="${value}"`;
  }
  return text;
}

const escapes: Readonly<Record<string, string>> = { "\\": "\\\\", '"': '\\"', "\n": "\\n" };

function valueText(value: number): string {
  if (Number.isFinite(value)) return String(value);
  return Number.isNaN(value) ? "NaN" : value > 0 ? "+Inf" : "-Inf";
}
