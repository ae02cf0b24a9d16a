// `npm run bench -- curve FILE…`: the hit ratios that a node estimates for other sizes, compared
// with those of real stores of these sizes, on request traces (one key a line, plain or gzip).

import { parseArgs } from "node:util";
import { sizeText, table } from "../../cli/output/table.js";
import { curveScales } from "../../src/model/statistics/miss-curve.js";
import { log } from "../support/command-line.js";
import { compare, replay, type Setting } from "../support/traces/compare-curve.js";
import { ownPolicies } from "../support/traces/simulate.js";
import { readTrace, type Trace } from "../support/traces/trace.js";

const usage = `usage: npm run bench -- curve FILE… [options]
  --percent 1,5,10   present sizes, as a share of the distinct keys (the default)
  --policy NAME,…    some of: ${ownPolicies.join(" ")}; default: adaptive
  --shards N         that the node leads; default: 1
  --rate N,…         requests a second at the node; default: 300
  --cost             the processor time of a request with and without the curve, instead
  --json             ends with one line of JSON
Fails if an estimate is more than a point from the truth.`;

function optionsOf(args: readonly string[]) {
  const { values, positionals } = parseArgs({
    args: [...args],
    allowPositionals: true,
    options: {
      percent: { type: "string", default: "1,5,10" },
      policy: { type: "string", default: "adaptive" },
      shards: { type: "string", default: "1" },
      rate: { type: "string", default: "300" },
      cost: { type: "boolean", default: false },
      json: { type: "boolean", default: false },
    },
  });
  if (positionals.length === 0) throw new Error("no trace was named");
  const positive = (text: string): number => {
    if (Number(text) > 0 && Number.isFinite(Number(text))) return Number(text);
    throw new Error(`"${text}" is not a number above 0`);
  };
  const policies = values.policy.split(",").map((name) => {
    const policy = ownPolicies.find((one) => one === name);
    if (policy === undefined) throw new Error(`"${name}" is not one of ${ownPolicies.join(", ")}`);
    return policy;
  });
  const [shards, rates] = [
    Math.ceil(positive(values.shards)),
    values.rate.split(",").map(positive),
  ];
  const percents = values.percent.split(",").map(positive);
  return { ...values, files: positionals, policies, percents, shards, rates };
}

/** CPU microseconds per request, with and without the curve: the best of three runs. */
function costOf(trace: Trace, setting: Setting) {
  const cpuPerRequest = (curves: boolean): number => {
    const before = process.cpuUsage();
    replay(trace, setting, curves);
    const { user, system } = process.cpuUsage(before);
    return (user + system) / trace.requests.length;
  };
  const runs = [1, 2, 3].map(() => [cpuPerRequest(false), cpuPerRequest(true)] as const);
  const plainUs = Math.min(...runs.map(([plain]) => plain));
  const curveUs = Math.min(...runs.map(([, sampled]) => sampled)) - plainUs;
  return { plainUs, curveUs, corePct: (curveUs * setting.rate) / 10_000 };
}

async function run(options: ReturnType<typeof optionsOf>): Promise<number> {
  const cases: { readonly trace: Trace; readonly setting: Setting }[] = [];
  for (const file of options.files) {
    const trace = await readTrace(file);
    for (const percent of options.percents) {
      const items = Math.max(16, Math.round((trace.distinct * percent) / 100));
      const { shards, rates } = options;
      for (const policy of options.policies) {
        cases.push(...rates.map((rate) => ({ trace, setting: { policy, items, shards, rate } })));
      }
    }
  }
  const measureAll = <Result>(measure: (trace: Trace, setting: Setting) => Result) =>
    cases.map(({ trace, setting }) => {
      log(`${trace.name}, ${setting.items}, ${setting.policy}, ${setting.rate} a second`);
      return { trace: trace.name, ...setting, ...measure(trace, setting) };
    });
  const show = (heads: readonly string[], rows: readonly (readonly (string | number)[])[]) => {
    const columns = ["TRACE", "POLICY", "ITEMS", "RATE", ...heads].map((head) => ({ head }));
    console.log(table(columns, rows));
  };
  if (options.cost) {
    const rows = measureAll(costOf);
    show(
      ["µS A REQUEST", "µS MORE WITH THE CURVE", "% OF A CORE"],
      rows.map((row) => [
        ...[row.trace, row.policy, row.items, row.rate],
        ...[row.plainUs, row.curveUs, row.corePct].map((one) => one.toFixed(2)),
      ]),
    );
    if (options.json) console.log(JSON.stringify({ rows }));
    return 0;
  }
  let truth: readonly number[] | undefined;
  const rows = measureAll((trace, setting) => {
    const comparison = compare(
      trace,
      setting,
      setting.rate === options.rates[0] ? undefined : truth,
    );
    truth = comparison.real;
    log(`  ${comparison.error.toFixed(2)} points`);
    return comparison;
  });
  const percent = (ratio = 0) => (100 * ratio).toFixed(1);
  show(
    [...curveScales.map((scale) => `${scale}× (REAL)`), "ERROR", "% SAMPLED", "MEMORY"],
    rows.map((row) => [
      ...[row.trace, row.policy, row.items, row.rate],
      ...row.estimated.map((one, at) => `${percent(one)} (${percent(row.real[at])})`),
      ...[row.error.toFixed(2), percent(row.sampled), sizeText(row.tableBytes)],
    ]),
  );
  const errorMax = Math.max(...rows.map(({ error }) => error));
  console.log(`The largest error is ${errorMax.toFixed(2)} points.`);
  if (options.json) console.log(JSON.stringify({ errorMax, rows }));
  return errorMax <= 1 ? 0 : 1;
}

try {
  process.exitCode = await run(optionsOf(process.argv.slice(2)));
} catch (error) {
  console.error(`${error instanceof Error ? error.message : error}\n${usage}`);
  process.exitCode = 2;
}
