// `npm run bench -- outage`: a web application with both clients, through outages of its cache, on
// three real nodes with the default lease. `--only killed,frozen,nested,quorum,start`.

import { setTimeout as delay } from "node:timers/promises";
import { table } from "../../../cli/output/table.js";
import { ProcessCluster } from "../../support/cluster.js";
import { type BenchOptions, type BenchResult, log, runBench } from "../../support/command-line.js";
import { holdfastVersion } from "../../support/machine.js";
import type { NodeProgram } from "../../support/node-program.js";
import {
  type Addresses,
  Application,
  cachedRoutes,
  deliveryMs,
  type Route,
  rowKeys,
} from "./application.js";

type Outage = {
  /** How many of the three nodes it affects. */
  readonly nodes: number;
  readonly begin: (node: NodeProgram) => unknown;
  readonly end: (node: NodeProgram) => unknown;
  readonly restartsApplication?: boolean;
  readonly isNested?: boolean;
};

const frozen: Outage = {
  nodes: 3,
  begin: (node) => node.signal("SIGSTOP"),
  end: (node) => node.signal("SIGCONT"),
};

const outages: Readonly<Record<string, Outage>> = {
  killed: { nodes: 3, begin: (node) => node.kill(), end: (node) => node.start() },
  frozen,
  nested: { ...frozen, isNested: true },
  quorum: { nodes: 2, begin: (node) => node.kill(), end: (node) => node.start() },
  // A graceful stop keeps the items, so their invalidations matter.
  start: {
    nodes: 3,
    begin: (node) => node.stop(30_000),
    end: (node) => node.start(),
    restartsApplication: true,
  },
};

const targets = { failedPages: 0, addedP99Ms: 50, oldReads: 0, recoverySeconds: 3 };
type Figures = typeof targets;
type Result = Figures & {
  readonly pages: number;
  readonly slowestAfterMs: number;
  readonly failedInvalidations: number;
};
type Page = {
  readonly route: Route;
  readonly startedAt: number;
  readonly ms: number;
  readonly isOk: boolean;
};

const pageIntervalMs = 40;
const updateIntervalMs = 400;
const warmUpMs = 2000;
const outageMs = 20_000;
/** Latency counts from this long into the outage. */
const detectionMs = 10_000;
/** Long enough to read every row several times. */
const checkMs = 3000;
const waitMsMax = 60_000;

/** Requests pages of every route at a fixed rate, however slow they are, until `work` has ended. */
async function withTraffic({ url }: Application, work: () => Promise<unknown>): Promise<Page[]> {
  const pages: Promise<Page>[] = [];
  const request = async (route: Route, page: number): Promise<Page> => {
    const startedAt = performance.now();
    const failure = await fetch(`${url}/${route}/${page}`, {
      signal: AbortSignal.timeout(waitMsMax),
    })
      .then(async (response) => {
        const body = await response.text();
        return response.ok ? undefined : body;
      })
      .catch((error: Error) => `${error.cause ?? error}`);
    const ms = performance.now() - startedAt;
    if (failure !== undefined) log(`page ${page} of ${route} failed after ${ms} ms: ${failure}`);
    return { route, startedAt, ms, isOk: failure === undefined };
  };
  let page = 0;
  const timer = setInterval(() => {
    for (const route of [...cachedRoutes, "none"] as const) pages.push(request(route, page));
    page++;
  }, pageIntervalMs);
  await work().finally(() => clearInterval(timer));
  return Promise.all(pages);
}

/** Resolves when the rows' primaries have responded. Uses neither of the measured clients. */
async function untilServing({ http }: Addresses, keys: readonly string[]): Promise<void> {
  const signal = AbortSignal.timeout(waitMsMax);
  const isServed = (key: string): Promise<boolean> =>
    fetch(`${http.at(-1)}/exists/${key}`, { headers: { authorization: "Bearer none" } })
      .then(async (response) => (await response.text()).includes('"result"'))
      .catch(() => false);
  await Promise.all(
    keys.map(async (key) => {
      while (!(await isServed(key))) {
        signal.throwIfAborted();
        await delay(50);
      }
    }),
  );
}

async function measure(outage: Outage, { basePort }: BenchOptions): Promise<Result> {
  await using cluster = await ProcessCluster.start({ nodes: 3, basePort });
  const nodes = ["n1", "n2", "n3"].map((id) => cluster.program(id));
  const http = nodes.map(({ planned }) => `http://${planned.httpAddress}`);
  const addresses = { grpc: cluster.addresses, http };
  await using first = await Application.start(addresses);
  first.isNested = outage.isNested === true;
  await withTraffic(first, () => delay(warmUpMs));
  const affected = nodes.slice(0, outage.nodes);
  await Promise.all(affected.map(outage.begin));
  const beganAt = performance.now();
  await using restarted = outage.restartsApplication
    ? await Application.start(addresses)
    : undefined;
  const application = restarted ?? first;
  let servingAt = 0;
  const pages = await withTraffic(application, async () => {
    for (let count = 0; performance.now() < beganAt + outageMs; count++) {
      void application.update(count);
      await delay(updateIntervalMs);
    }
    for (const node of affected) outage.end(node);
    await untilServing(addresses, rowKeys.slice(0, 1));
    servingAt = performance.now();
    application.isServing = true;
    await untilServing(addresses, rowKeys);
    application.recoveredAt = performance.now();
    await delay(deliveryMs + checkMs);
  });
  const during = pages.filter(
    ({ startedAt }) => startedAt >= beganAt + detectionMs && startedAt < beganAt + outageMs,
  );
  const { firstHits, oldReads, failedInvalidations } = application;
  // A route without a hit counts with the whole time for which it was observed.
  const lastHitAt = Math.max(...cachedRoutes.map((one) => firstHits.get(one) ?? performance.now()));
  const addedMs =
    Math.max(...cachedRoutes.map((one) => p99Of(during, one))) - p99Of(during, "none");
  return {
    failedPages: pages.filter(({ isOk }) => !isOk).length,
    addedP99Ms: Math.max(0, Math.round(addedMs * 10) / 10),
    oldReads,
    recoverySeconds: Math.round((lastHitAt - servingAt) / 10) / 100,
    pages: pages.length,
    slowestAfterMs: Math.round(
      Math.max(...pages.map(({ startedAt, ms }) => (startedAt >= beganAt + outageMs ? ms : 0))),
    ),
    failedInvalidations,
  };
}

function p99Of(pages: readonly Page[], route: Route): number {
  const times = pages.filter((page) => page.route === route).map(({ ms }) => ms);
  return times.sort((a, b) => a - b)[Math.ceil(times.length * 0.99) - 1] ?? Number.NaN;
}

async function bench(options: BenchOptions): Promise<BenchResult> {
  const results: Record<string, Result> = {};
  for (const [name, outage] of Object.entries(outages)) {
    if (options.only?.has(name) === false) continue;
    log(`outage: ${name}`);
    results[name] = await measure(outage, options);
  }
  const fields = Object.keys(targets) as (keyof Figures)[];
  const worst = { ...targets };
  for (const field of fields)
    worst[field] = Math.max(...Object.values(results).map((one) => one[field]));
  const met = fields.every((field) => worst[field] <= targets[field]);
  const heads = ["FAILED PAGES", "ADDED P99 MS", "OLD READS", "RECOVERY S"];
  const columns = [{ head: "OUTAGE" }, ...heads.map((head) => ({ head, align: "right" as const }))];
  const rows = Object.entries({ ...results, worst, target: targets }).map(([name, figures]) => [
    name,
    ...fields.map((field) => figures[field]),
  ]);
  return {
    versions: { holdfast: holdfastVersion() },
    text: table(columns, rows),
    record: { ...worst, met, outages: results },
  };
}

runBench("bench outage", bench, Object.keys(outages));
