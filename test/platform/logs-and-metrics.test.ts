// The logger flushes every JSON line, and metrics use the Prometheus text format.
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it } from "vitest";
import { metricHelp, unlabeledCounters } from "../../src/platform/metric-help.js";
import { openPinoLogger } from "../../src/platform/pino-logger.js";
import { PrometheusMetrics } from "../../src/platform/prometheus-metrics.js";
import { eventually } from "../eventually.js";

it("creates its file and writes one JSON line per event, with its fields", async () => {
  const directory = mkdtempSync(join(tmpdir(), "holdfast-log-"));
  const file = join(directory, "logs", "n1.log");
  const logger = openPinoLogger({ file, fields: { node: "n1" } });
  logger.info("listening", { address: "127.0.0.1:7401" });
  logger.debug("not at this level");
  await eventually(() => {
    logger.flush();
    const lines = readFileSync(file, "utf8").trim().split("\n");
    expect(lines.map((line) => JSON.parse(line))).toMatchObject([
      { level: "info", node: "n1", msg: "listening", address: "127.0.0.1:7401" },
    ]);
  });
  rmSync(directory, { recursive: true });
});

it("exposes counters and gauges with the labels of their first use", async () => {
  const metrics = new PrometheusMetrics();
  metrics.count("holdfast_things_total", 2, { kind: "a" });
  metrics.count("holdfast_things_total", 1, { kind: "a", unknown: "ignored" });
  metrics.gauge("holdfast_level", 7);
  metrics.count("holdfast_things_total", 1, { kind: 'b"\n' });
  const text = await metrics.text();
  expect(text).toContain('holdfast_things_total{kind="a"} 3');
  expect(text).toContain("# TYPE holdfast_level gauge\nholdfast_level 7");
  expect(text).toContain('holdfast_things_total{kind="b\\"\\n"} 1');
  expect(text).toMatch(/^process_cpu_seconds_total /m);
});

it("removes obsolete series, and exposes externally counted totals as counters", async () => {
  const metrics = new PrometheusMetrics();
  const reads = { name: "holdfast_reads_total", kind: "counter" } as const;
  const row = (namespace: string, value: number) => ({ labels: { namespace }, value });
  metrics.setRows(reads, [row("a", 5), row("b", 6)]);
  metrics.setRows(reads, [row("b", 7)]);
  const text = await metrics.text();
  expect(text).toContain("# TYPE holdfast_reads_total counter");
  expect(text).toContain(`# HELP holdfast_reads_total ${metricHelp["holdfast_reads_total"]}`);
  expect(text).toContain('holdfast_reads_total{namespace="b"} 7');
  expect(text).not.toContain('namespace="a"');
});

it("initializes unlabelled counters to 0 so that alerts see the first increment", async () => {
  const text = await new PrometheusMetrics().text();
  expect(text).toMatch(/^holdfast_log_lines_lost_total 0$/m);
  const counted = sourcesOfMetrics().match(/(?<=count\(")holdfast_\w+(?="(, \w+)?\))/g);
  expect(unlabeledCounters).toEqual([...new Set(counted)].toSorted());
});

it("has help text and a conventional Prometheus name for every metric", () => {
  // A metric is named by a string or by a property.
  const used = new Set(
    sourcesOfMetrics().match(/(?<=")holdfast_[a-z_]+(?=")|\bholdfast_[a-z_]+(?=: )/g),
  );
  // A field of INFO.
  used.delete("holdfast_version");
  expect(Object.keys(metricHelp).toSorted()).toEqual([...used].toSorted());
  expect(used.size).toBeGreaterThan(25);
  for (const name of used) expect(name).not.toMatch(/_(ms|milliseconds|count|sum|bucket)$/);
});

function sourcesOfMetrics(): string {
  return readdirSync("src", { recursive: true, encoding: "utf8" })
    .filter((name) => name.endsWith(".ts") && !name.startsWith("gen"))
    .filter((name) => !name.endsWith("metric-help.ts"))
    .map((name) => readFileSync(join("src", name), "utf8"))
    .join("");
}

it("removes the series of a peer, and keeps the others", async () => {
  const metrics = new PrometheusMetrics();
  for (const peer of ["n1", "n2"]) metrics.count("holdfast_peer_sent_frames_total", 1, { peer });
  metrics.removeSeries(({ peer }) => peer === "n1");
  expect((await metrics.text()).match(/peer="\w+"/g)).toEqual(['peer="n2"']);
});
