// The dashboard and alerts against a real Prometheus that scrapes a real node.

import { spawn, spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it } from "vitest";
import { parse } from "yaml";
import { type WarningKind, warningKinds } from "../../src/driver/node-warnings.js";
import { connect } from "../../src/sdk/index.js";
import { eventually } from "../eventually.js";
import { startOneNode } from "../server/one-node.js";
import { freePort } from "../support/port-block.js";
import { repoRoot } from "../tooling/scratch.js";

const isPrometheusMissing = spawnSync("prometheus", ["--version"]).error !== undefined;
if (isPrometheusMissing) process.stderr.write("ops: skipped, no prometheus on the PATH\n");

const alertsFile = join(repoRoot, "ops/prometheus/alerts.yml");

type Dashboard = { panels: { title: string; targets?: { expr: string }[] }[] };
type Alerts = { groups: { rules: { alert: string; expr: string }[] }[] };

const { groups }: Alerts = parse(readFileSync(alertsFile, "utf8"));
const rules = groups.flatMap((group) => group.rules);
const { panels }: Dashboard = JSON.parse(
  readFileSync(join(repoRoot, "ops/grafana/holdfast.json"), "utf8"),
);
const panelQueries = panels.flatMap(({ targets = [] }) => targets.map(({ expr }) => expr));

/** Runs promtool's unit tests, with one sample a minute. */
function testRules(cases: readonly object[]): void {
  const tests = cases.map((one) => ({ interval: "1m", ...one }));
  const folder = mkdtempSync(join(tmpdir(), "holdfast-promtool-"));
  const file = join(folder, "tests.yml");
  writeFileSync(file, JSON.stringify({ rule_files: [alertsFile], tests }));
  const { status, output } = spawnSync("promtool", ["test", "rules", file]);
  rmSync(folder, { recursive: true });
  expect(status, output.join("")).toBe(0);
}

/** Metrics without a value on a healthy node without traffic of that kind. */
const mayBeEmpty = /evictions|failures_total|replication_lag|namespace_budget|result!="miss"/;
const ofWorkers = /holdfast_(?:origin|unflushed|purge|import|link)/;

it.skipIf(isPrometheusMissing)(
  "alerts on a slow or overloaded node, but not on a busy machine",
  () => {
    const lags = { a: [0.002, 0.08, 0.001], b: [0.08, 0.08, 0.09] };
    const series = Object.entries(lags).flatMap(([job, all]) =>
      all.map((lag, at) => ({
        series: `holdfast_delay_seconds{job="${job}",instance="${job}${at}",kind="event_loop"}`,
        values: `${lag}`,
      })),
    );
    series.push({ series: 'holdfast_shedding{job="a",instance="a2"}', values: "1" });
    const firing = {
      expr: 'count by (alertname, instance) (ALERTS{alertstate="firing",instance!=""})',
      exp_samples: [
        { labels: '{alertname="HoldfastSlowNode",instance="a1"}', value: 1 },
        { labels: '{alertname="HoldfastRequestsQueue",instance="a2"}', value: 1 },
      ],
    };
    testRules([{ input_series: series, promql_expr_test: [firing] }]);
  },
);

it.skipIf(isPrometheusMissing)("has an alert for each kind of health warning", () => {
  const ownAlerts: Partial<Record<WarningKind, string>> = {
    state_diverged: "HoldfastStateDiverged",
    replica_diverged: "HoldfastReplicaDiverged",
    namespace_full: "HoldfastNamespaceRejectsWrites",
    origin_taken: "HoldfastOriginTaken",
    checkpoint_deleted: "HoldfastCheckpointDeleted",
    token_expiring: "HoldfastTokenExpiring",
  };
  const general = [...warningKinds, "a_later_kind"].map((kind) => [kind, "HoldfastHealthWarning"]);
  const alerts: Record<string, string> = { ...Object.fromEntries(general), ...ownAlerts };
  const series = Object.keys(alerts).map((kind) => ({
    series: `holdfast_health_warnings{holdfast_cluster="${kind}",kind="${kind}"}`,
    values: "1+0x10",
  }));
  const labelled = 'ALERTS{alertstate="firing",holdfast_cluster!=""}';
  const firing = {
    expr: `count by (alertname, holdfast_cluster) (${labelled})`,
    eval_time: "10m",
    exp_samples: Object.entries(alerts).map(([kind, alert]) => ({
      labels: `{alertname="${alert}",holdfast_cluster="${kind}"}`,
      value: 1,
    })),
  };
  testRules([{ input_series: series, promql_expr_test: [firing] }]);
});

it.skipIf(isPrometheusMissing)("alerts on lasting errors, and not after a short outage", () => {
  const errors = { lasting: "0+100x20", over: "0 0 100+0x18" };
  const series = Object.entries(errors).flatMap(([name, values]) => {
    const labels = `{holdfast_cluster="${name}",namespace="default"}`;
    return [
      { series: `holdfast_request_failures_total${labels}`, values },
      { series: `holdfast_journal_errors_total${labels}`, values },
      { series: `holdfast_request_seconds_count${labels}`, values: "0+100x20" },
    ];
  });
  const fired = 'max_over_time(ALERTS{alertstate="firing",holdfast_cluster!=""}[20m])';
  const firing = {
    expr: `count by (alertname, holdfast_cluster) (${fired})`,
    eval_time: "20m",
    exp_samples: ["HoldfastRequestsFail", "HoldfastJournalFailing"].map((alert) => ({
      labels: `{alertname="${alert}",holdfast_cluster="lasting"}`,
      value: 1,
    })),
  };
  testRules([{ input_series: series, promql_expr_test: [firing] }]);
});

it.skipIf(isPrometheusMissing)("alerts on a recent loss, even if only new nodes report it", () => {
  const histories = { never: "0x20", old: "60x20", seen: "0x14 900x5", restarted: "_x18 900x2" };
  const series = Object.entries(histories).map(([name, values]) => ({
    series: `holdfast_last_loss_time_seconds{holdfast_cluster="${name}"}`,
    values,
  }));
  const firing = {
    expr: 'count by (holdfast_cluster) (ALERTS{alertname="HoldfastWritesLost"})',
    eval_time: "20m",
    exp_samples: ["seen", "restarted"].map((name) => ({
      labels: `{holdfast_cluster="${name}"}`,
      value: 1,
    })),
  };
  testRules([{ input_series: series, promql_expr_test: [firing] }]);
});

/** Twenty minutes of one node's series. */
const states = {
  healthy: { up: "1+0x20", holdfast_raft_leader: "1+0x20", holdfast_healthy: "1+0x20" },
  leaderless: { up: "1+0x20", holdfast_raft_leader: "0+0x20", holdfast_healthy: "0+0x20" },
  unreachable: { up: "0+0x20" },
  vanished: { up: "1 stale", holdfast_raft_leader: "1 stale", holdfast_healthy: "1 stale" },
};

type Clusters = Record<string, keyof typeof states>;

/** Expects exactly these alerts, all for one cluster. An empty name stands for no label. */
function alertCase(clusters: Clusters, cluster = "", ...alerts: string[]) {
  const labelOf = (name: string): string => name && `,holdfast_cluster="${name}"`;
  const series = Object.entries(clusters).flatMap(([name, state]) =>
    Object.entries(states[state]).map(([metric, values]) => ({
      series: `${metric}{job="holdfast",instance="${name}:7501"${labelOf(name)}}`,
      values,
    })),
  );
  const firing = {
    expr: 'count by (alertname, holdfast_cluster) (ALERTS{alertstate="firing"})',
    eval_time: "20m",
    exp_samples: alerts.map((alert) => ({
      labels: `{alertname="Holdfast${alert}"${labelOf(cluster)}}`,
      value: 1,
    })),
  };
  return { name: JSON.stringify(clusters), input_series: series, promql_expr_test: [firing] };
}

it.skipIf(isPrometheusMissing)("alerts on each cluster separately, with or without a label", () => {
  const neighbours: Clusters[] = [{}, { staging: "healthy" }];
  const cases = neighbours.flatMap((others) => [
    ...["production", ""].flatMap((name) => [
      alertCase({ ...others, [name]: "healthy" }),
      alertCase({ ...others, [name]: "leaderless" }, name, "NoLeader", "Unhealthy"),
      alertCase({ ...others, [name]: "unreachable" }, name, "NoLeader", "NodeDown"),
    ]),
    alertCase({ ...others, production: "vanished" }, "production", "NoLeader"),
  ]);
  const labelAdded = alertCase({ "": "vanished", production: "healthy" });
  testRules([...cases, labelAdded, alertCase({}, "", "NoLeader")]);
});

it("merges no clusters in any alert or panel", () => {
  for (const { expr } of rules) {
    expect(expr).not.toMatch(/\b(?:sum|min|max|avg|count)\b(?! by \(holdfast_cluster\b)/);
  }
  for (const query of panelQueries) {
    // A fixed window of a minute has only one sample at the default scrape interval.
    expect(query).not.toMatch(/\[(?:1m|\d+s)\]/);
    const others = query.replace(/\w+\{[^}]*holdfast_cluster="\$cluster"[^}]*\}/g, "");
    expect(others).not.toMatch(/holdfast_|nodejs_|process_/);
  }
});

it.skipIf(isPrometheusMissing)("runs every dashboard query and every alert", async () => {
  await using node = await startOneNode();
  await using client = await connect({ endpoints: [node.address] });
  const folder = mkdtempSync(join(tmpdir(), "holdfast-prometheus-"));
  const config = {
    global: { scrape_interval: "1s" },
    rule_files: [alertsFile],
    scrape_configs: [{ job_name: "holdfast", static_configs: [{ targets: [node.httpAddress] }] }],
  };
  writeFileSync(join(folder, "prometheus.yml"), JSON.stringify(config));
  const address = `127.0.0.1:${await freePort()}`;
  const flags = ["--config.file", join(folder, "prometheus.yml"), "--web.listen-address", address];
  const paths = ["--storage.tsdb.path", join(folder, "data")];
  const prometheus = spawn("prometheus", [...flags, ...paths], { stdio: "ignore" });
  const send = async (query: string): Promise<unknown[]> => {
    const url = `http://${address}/api/v1/query?query=${encodeURIComponent(query)}`;
    const response = (await (await fetch(url)).json()) as {
      error?: string;
      data?: { result: unknown[] };
    };
    expect([query, response.error]).toEqual([query, undefined]);
    return response.data?.result ?? [];
  };
  try {
    // The variable is empty if the targets have no cluster label.
    const queries = panelQueries.map((query) =>
      query.replaceAll("$cluster", "").replaceAll("$__rate_interval", "1m"),
    );
    expect(queries.length).toBeGreaterThan(15);
    const items = client.namespace("default");
    await eventually(async () => {
      await items.set("k", new Uint8Array(10));
      await items.get("k");
      const empty: string[] = [];
      for (const query of queries) {
        const isOptional = mayBeEmpty.test(query) || ofWorkers.test(query);
        if ((await send(query)).length === 0 && !isOptional) empty.push(query);
      }
      expect(empty).toEqual([]);
    }, 500);
    const firing: string[] = [];
    for (const { alert, expr } of rules) {
      if ((await send(expr)).length > 0) firing.push(alert);
    }
    // A single node has no redundancy. Alerts about a busy machine are irrelevant here.
    const loadAlerts = [
      "HoldfastSlowDisk",
      "HoldfastSlowJournal",
      "HoldfastOverloaded",
      "HoldfastSlowNode",
    ];
    expect(firing.filter((name) => !loadAlerts.includes(name))).toEqual(["HoldfastCopiesMissing"]);
  } finally {
    prometheus.kill("SIGKILL");
    rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
  }
});
