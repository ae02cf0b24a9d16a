// `npm run demo:cold`: all applications miss an empty cache at once. Charts the concurrent database
// loads without an origin limit, with one, and with Redis.

import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ProcessCluster } from "../support/cluster.js";
import { log, readFlags, runMain } from "../support/command-line.js";
import { RedisProcess, redisVersion } from "../support/redis-server.js";
import { type BurstReport, LoaderFleet } from "./loaders/fleet.js";

const budget = 30;
const burst = { prefix: "cold", keys: 1000, callers: 10_000, timeoutMs: 10_000 };

type Run = { readonly name: string; readonly color: string; readonly report: BurstReport };

async function onHoldfast(basePort: number): Promise<Run[]> {
  log("starting 3 nodes");
  await using cluster = await ProcessCluster.start({ nodes: 3, basePort });
  const { admin } = cluster.client;
  const address = cluster.addresses.join(",");
  const runs: Run[] = [];
  for (const limit of ["none", `${budget}`]) {
    const namespace = `budget-${limit}`;
    await admin.createNamespace(namespace, { max_bytes: "16mb", origin_concurrency: limit });
    await using fleet = await LoaderFleet.start({ kind: "holdfast", address, namespace });
    const report = await fleet.run(burst);
    const name = limit === "none" ? "Holdfast without a budget" : `Holdfast, budget ${limit}`;
    runs.push({ name, color: limit === "none" ? "#d08700" : "#0a7d33", report });
  }
  return runs;
}

async function onRedis(port: number): Promise<Run[]> {
  const version = redisVersion();
  if (version === undefined) {
    log("Redis is not installed: skipped (apt-get install redis-server)");
    return [];
  }
  await using peer = await RedisProcess.start({ port });
  await using fleet = await LoaderFleet.start({ kind: "redis", address: `127.0.0.1:${peer.port}` });
  const report = await fleet.run(burst);
  return [{ name: `Redis ${version} with ioredis`, color: "#b3261e", report }];
}

/** Concurrent loads over time, one line for each run. */
function page(runs: readonly Run[]): string {
  const [width, height] = [800, 300];
  const lastMs = Math.max(...runs.map(({ report }) => report.tookMs));
  const most = Math.max(...runs.map(({ report }) => report.most));
  const lines = runs.map(({ color, report }) => {
    const points = report.samples.map(({ at, running }) => {
      const [x, y] = [(at / lastMs) * width, height - (running / most) * height];
      return `${x.toFixed(1)},${y.toFixed(1)}`;
    });
    const style = `fill="none" stroke="${color}" stroke-width="2"`;
    return `<polyline ${style} points="${points.join(" ")}"/>`;
  });
  const rows = runs.map(({ name, color, report: { loads, most: peak, failed, tookMs } }) => {
    const cells = [loads, peak, failed, `${tookMs} ms`].map((cell) => `<td>${cell}</td>`);
    return `<tr><th style="color:${color}">${name}</th>${cells.join("")}</tr>`;
  });
  return `<!doctype html><meta charset="utf-8"><title>A cold start</title>
<style>body{font:16px system-ui;margin:2em}td,th{padding:.3em 1em;text-align:right}</style>
<h1>10,000 callers, 1,000 keys, an empty cache</h1>
<p>Loads at the database at once: up to ${most}, over ${lastMs} ms.</p>
<svg viewBox="0 0 ${width} ${height}" width="${width}" style="border:1px solid #999">
${lines.join("\n")}
</svg>
<table><tr><th></th><th>loads</th><th>at once</th><th>failed callers</th><th>took</th></tr>
${rows.join("\n")}</table>
`;
}

async function main(): Promise<void> {
  const flags = readFlags({ json: false, html: "", "base-port": 9701 });
  const basePort = flags["base-port"];
  const runs = [...(await onRedis(basePort + 150)), ...(await onHoldfast(basePort))];
  const file = flags.html || join(mkdtempSync(join(tmpdir(), "holdfast-cold-")), "cold.html");
  writeFileSync(file, page(runs));
  const results = runs.map(
    ({ name, report: { samples: _samples, responses: _responses, ...report } }) => ({
      name,
      ...report,
    }),
  );
  if (flags.json)
    process.stdout.write(`${JSON.stringify({ budget, runs: results, page: file })}\n`);
  else {
    for (const { name, loads, most, failed, tookMs } of results) {
      const text = `${loads} loads, ${most} at once, ${failed} callers failed, ${tookMs} ms`;
      process.stdout.write(`${name}: ${text}\n`);
    }
    process.stdout.write(`the picture: ${file}\n`);
  }
}

runMain("demo:cold", main);
