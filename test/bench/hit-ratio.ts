// `npm run bench -- hit-ratio FILE…`: the hit ratio of every policy on request traces (one key a
// line, plain or gzip) compared with ARC, S3-FIFO and W-TinyLFU as published, and with Belady's
// optimum.

import { parseArgs } from "node:util";
import { table } from "../../cli/output/table.js";
import { log } from "../support/command-line.js";
import { holdfastVersion } from "../support/machine.js";
import { familyNames, familyTrace } from "../support/traces/families.js";
import { mixTrace } from "../support/traces/mixes.js";
import {
  mixedSizes,
  ownPolicies,
  type PolicyName,
  referencePolicies,
  sharded,
  simulate,
} from "../support/traces/simulate.js";
import { readTrace, type Trace } from "../support/traces/trace.js";

const usage = `usage: npm run bench -- hit-ratio FILE… [options]
  --families           made traces too, one for each way in which requests differ
  --family NAME,…      some of them: ${familyNames.join(" ")}
  --scale N            families with N times the keys and requests
  --mixes FROM-TO      traces drawn at random by these seeds, which no policy was tuned on
  --percent 1,5,10     sizes as a share of the distinct keys (the default)
  --items N,…          sizes in items
  --shards N           1 (the default) to 16384: each shard has its share and its own keys
  --policy NAME,…      some of: ${[...ownPolicies, ...referencePolicies].join(" ")}
  --sizes one|mixed    all items of one size (the default), or 64 B to 16 KiB and a budget in bytes
  --json               ends with one line of JSON`;

type Row = {
  readonly trace: string;
  readonly percent: number | undefined;
  /** Items; with mixed sizes, bytes. */
  readonly size: number;
  readonly policy: PolicyName;
  readonly requests: number;
  readonly hitRatio: number;
  readonly byteHitRatio: number;
  readonly tableBytes: number;
};

type Options = {
  readonly files: readonly string[];
  readonly families: readonly string[];
  /** Seeds of randomly generated traces. */
  readonly mixes: readonly number[];
  readonly percents: readonly number[];
  readonly items: readonly number[];
  readonly shards: number;
  readonly scale: number;
  readonly policies: readonly PolicyName[];
  readonly mixed: boolean;
  readonly json: boolean;
};

function optionsOf(args: readonly string[]): Options {
  const { values, positionals } = parseArgs({
    args: [...args],
    allowPositionals: true,
    options: {
      families: { type: "boolean", default: false },
      family: { type: "string" },
      percent: { type: "string" },
      items: { type: "string" },
      shards: { type: "string", default: "1" },
      scale: { type: "string", default: "1" },
      mixes: { type: "string" },
      policy: { type: "string" },
      sizes: { type: "string", default: "one" },
      json: { type: "boolean", default: false },
    },
  });
  const families = values.family?.split(",") ?? (values.families ? familyNames : []);
  const mixes = seedsOf(values.mixes);
  if (positionals.length + families.length + mixes.length === 0) {
    throw new Error("no trace was named");
  }
  const mixed = oneOf(values.sizes, ["one", "mixed"]) === "mixed";
  const all = mixed ? ownPolicies : [...ownPolicies, ...referencePolicies];
  const items = wholeNumbers(values.items, 1, 2 ** 30);
  return {
    files: positionals,
    families: families.map((name) => oneOf(name, familyNames)),
    mixes,
    percents: numbers(values.percent ?? (items.length === 0 ? "1,5,10" : undefined), 0, 100),
    items,
    shards: wholeNumbers(values.shards, 1, 16_384)[0] ?? 1,
    scale: wholeNumbers(values.scale, 1, 1000)[0] ?? 1,
    policies: values.policy?.split(",").map((name) => oneOf(name, all)) ?? all,
    mixed,
    json: values.json,
  };
}

function seedsOf(range: string | undefined): number[] {
  if (range === undefined) return [];
  const [from = 0, to = from, ...more] = wholeNumbers(range.replaceAll("-", ","), 1, 2 ** 31);
  if (to < from || more.length > 0) throw new Error(`"${range}" is not a range like 1-20`);
  return Array.from({ length: to - from + 1 }, (_, at) => from + at);
}

function oneOf<T extends string>(arg: string, allowed: readonly T[]): T {
  const match = allowed.find((one) => one === arg);
  if (match === undefined) throw new Error(`"${arg}" is not one of ${allowed.join(", ")}`);
  return match;
}

function numbers(text: string | undefined, min: number, max: number): number[] {
  if (text === undefined) return [];
  return text.split(",").map((arg) => {
    const value = Number(arg);
    if (arg !== "" && value >= min && value <= max && value > 0) return value;
    throw new Error(`"${arg}" is not a number from ${min} to ${max}`);
  });
}

function wholeNumbers(text: string | undefined, min: number, max: number): number[] {
  const values = numbers(text, min, max);
  const fractional = values.find((value) => !Number.isInteger(value));
  if (fractional === undefined) return values;
  throw new Error(`"${fractional}" is not a whole number from ${min} to ${max}`);
}

/** The rows of one trace: every policy at every size. */
function measure(trace: Trace, options: Options): Row[] {
  const sizes = options.mixed ? mixedSizes(trace) : undefined;
  const totalSize =
    sizes === undefined ? trace.distinct : sizes.reduce((sum, size) => sum + size, 0);
  const wanted = [
    ...options.percents.map((percent) => {
      // A cache holds at least one item, even if that exceeds the percentage for a short trace.
      return { percent, size: Math.max(1, Math.round((totalSize * percent) / 100)) };
    }),
    ...options.items.map((items) => ({
      percent: undefined,
      size: Math.round((items * totalSize) / trace.distinct),
    })),
  ];
  const shards = sharded(trace, options.shards, sizes);
  return wanted.flatMap(({ percent, size }) =>
    options.policies.map((policy) => {
      log(`${trace.name}, ${size}, ${policy}`);
      const capacity = Math.max(1, Math.floor(size / options.shards));
      const parts = shards.map(([own, itemSizes]) => simulate(own, policy, capacity, itemSizes));
      const sum = (metric: "hits" | "hitBytes" | "bytes" | "tableBytes") =>
        parts.reduce((total, part) => total + part[metric], 0);
      const requests = trace.requests.length;
      return {
        trace: trace.name,
        percent,
        size,
        policy,
        requests,
        hitRatio: ratio(sum("hits"), requests),
        byteHitRatio: ratio(sum("hitBytes"), sum("bytes")),
        tableBytes: sum("tableBytes"),
      };
    }),
  );
}

function ratio(part: number, totalSize: number): number {
  return totalSize === 0 ? 0 : Math.round((1e6 * part) / totalSize) / 1e6;
}

/** The default policy is compared with the best of these. */
const baselines: readonly PolicyName[] = [
  "lru",
  "s3fifo",
  "tinylfu",
  ...referencePolicies.slice(0, 3),
];

function tableOf(rows: readonly Row[], policies: readonly PolicyName[], bytes: boolean): string {
  const metric = (row: Row) => (bytes ? row.byteHitRatio : row.hitRatio);
  const groups: Row[][] = [];
  for (let at = 0; at < rows.length; at += policies.length) {
    groups.push(rows.slice(at, at + policies.length));
  }
  let lossCount = 0;
  const lines = groups.map((group) => {
    const { trace, percent, size } = group[0] as Row;
    const best = Math.max(...group.filter((row) => baselines.includes(row.policy)).map(metric));
    const own = group.find((row) => row.policy === "adaptive");
    const ahead = own === undefined || best < 0 ? "" : (100 * (metric(own) - best)).toFixed(2);
    if (own !== undefined && metric(own) < best - 0.01) lossCount++;
    const at = percent === undefined ? `${size}` : `${percent} % (${size})`;
    return [trace, at, ...group.map((row) => metric(row).toFixed(4)), ahead];
  });
  const mean = (policy: PolicyName) => {
    const ratios = rows.filter((row) => row.policy === policy).map(metric);
    return (ratios.reduce((sum, one) => sum + one, 0) / ratios.length).toFixed(4);
  };
  lines.push(["mean", "", ...policies.map(mean), ""]);
  const right = (head: string) => ({ head, align: "right" as const });
  const heads = ["SIZE", ...policies.map((policy) => policy.toUpperCase()), "ADAPTIVE − BEST"];
  const shown = table([{ head: "TRACE" }, ...heads.map(right)], lines);
  if (!policies.includes("adaptive")) return shown;
  const cells = `${lossCount} of ${groups.length} cells`;
  return `${shown}\nadaptive is more than a point behind the best in ${cells}`;
}

async function run(options: Options): Promise<void> {
  const rows: Row[] = [];
  for (const file of options.files) rows.push(...measure(await readTrace(file), options));
  for (const name of options.families) {
    const trace = familyTrace(name, options.scale);
    if (trace !== undefined) rows.push(...measure(trace, options));
  }
  for (const seed of options.mixes) rows.push(...measure(mixTrace(seed), options));
  const { policies, shards, mixed } = options;
  const what = shards === 1 ? "one cache" : `${shards} shards`;
  process.stdout.write(`bench hit-ratio: holdfast ${holdfastVersion()}; ${what}\n\nHit ratio\n`);
  process.stdout.write(`${tableOf(rows, policies, false)}\n`);
  if (mixed) process.stdout.write(`\nByte hit ratio\n${tableOf(rows, policies, true)}\n`);
  if (options.json) {
    const versions = { holdfast: holdfastVersion() };
    process.stdout.write(`${JSON.stringify({ versions, shards, mixed, rows })}\n`);
  }
}

try {
  await run(optionsOf(process.argv.slice(2)));
} catch (error) {
  process.stderr.write(`bench hit-ratio: ${error instanceof Error ? error.message : error}\n`);
  process.stderr.write(`${usage}\n`);
  process.exitCode = 2;
}
