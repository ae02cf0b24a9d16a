// `cachectl size`: capacity planning. Estimates the number and size of nodes for a workload,
// without contacting a cluster.

import { type Command, InvalidArgumentError } from "commander";
import { arenaBytesMax, limits } from "../../src/model/limits.js";
import { UsageError } from "../exit-code.js";
import { bytesText, propertyTable, sizeText, table } from "../output/table.js";
import { type ClusterSize, sizeCluster, type Workload } from "../sizing.js";
import { choiceOption, integerOption, type RegisterVerb, sizeOption } from "../verb.js";

type Flags = Omit<Workload, "memoryBytesMax"> & { readonly memory: number };

const mib = 1024 ** 2;

export function addSize(program: Command, register: RegisterVerb): void {
  const size = program
    .command("size")
    .description("estimate the nodes and memory that a workload needs (offline)")
    .requiredOption("--items <count>", "number of items, such as 20m", countOption)
    .requiredOption("--value-bytes <size>", "average value size", sizeOption)
    .option("--key-bytes <size>", "average key size", sizeOption, 32)
    .option("--tags <n>", "tags per item", integerOption(0, limits.tagsPerItemMax), 0)
    .option("--reads <count>", "peak reads per second", countOption, 0)
    .option("--writes <count>", "peak writes per second", countOption, 0)
    .option("--in-flight <n>", "concurrent requests per client", integerOption(1, 65_536), 1)
    .option("--copies <n>", "replication factor, including the primary", integerOption(1, 9), 2)
    .option("--regions <n>", "number of regions; reads are split evenly", integerOption(1, 16), 1)
    .option(
      "--survive <what>",
      "failure to survive: zone or region",
      choiceOption(["zone", "region"]),
      "zone",
    )
    .option("--memory <size>", "maximum item memory per node", sizeOption, 8192 * mib);
  register<Flags>(size, async (context, { options }) => {
    checkFlags(options);
    // One process cannot address more, so a larger machine runs several nodes.
    const memoryBytesMax = Math.min(options.memory, arenaBytesMax);
    const cluster = sizeCluster({ ...options, memoryBytesMax });
    const nodes = cluster.regions.reduce((sum, region) => sum + region.nodes, 0);
    if (nodes > limits.nodesMax) {
      const max = `a cluster supports at most ${limits.nodesMax}`;
      throw new UsageError(`this workload needs ${nodes} nodes, but ${max}; use several clusters`);
    }
    return context.emit({ nodes, ...cluster }, () => sizingText(cluster));
  });
}

/** A count such as 500, 20k, 1.5m or 2b, in powers of 1000. */
function countOption(text: string): number {
  const [, digits, unit = ""] = /^(\d{1,12}(?:\.\d{1,3})?)([kmb]?)$/i.exec(text) ?? [];
  const count = Number(digits) * 1000 ** ["", "k", "m", "b"].indexOf(unit.toLowerCase());
  if (count <= 1e12) return Math.round(count);
  throw new InvalidArgumentError("Expected a count such as 500, 20k or 1.5m, at most 1000b.");
}

function checkFlags({ valueBytes, keyBytes, memory, survive, regions, copies }: Flags): void {
  for (const [flag, bytes, max] of [
    ["--value-bytes", valueBytes, limits.valueBytesMax],
    ["--key-bytes", keyBytes, limits.keyBytesMax],
  ] as const) {
    if (bytes > max) throw new UsageError(`${flag} must be at most ${sizeText(max)}`);
  }
  if (memory < 16 * mib) throw new UsageError("--memory must be at least 16mb");
  if (survive === "region" && (regions < 2 || copies < 2)) {
    throw new UsageError("--survive region requires --regions and --copies of at least 2");
  }
}

function sizingText(cluster: ClusterSize): string {
  const { itemBytes, maxBytes, regions, needsWitness, shards, tagInvalidations } = cluster;
  const rates = tagInvalidations.map((one) => `${one.perSecond}/s with ${one.inFlight} in flight`);
  const right = (head: string) => ({ head, align: "right" as const });
  const heads = ["COPIES", "NODES", "--memory", "CONTAINER", "CPU"].map(right);
  const rows = regions.map((region) => [
    region.role,
    region.copies,
    region.nodes,
    `${Math.ceil(region.memoryBytes / mib)}mb`,
    `${Math.ceil(region.containerBytes / mib)}mb`,
    `${Math.round((100 * region.cores) / region.nodes)} %`,
    region.limitedBy,
  ]);
  const witness = needsWitness ? "\nAdd a witness in a third region to keep a quorum." : "";
  return [
    table([{ head: "REGION" }, ...heads, { head: "LIMITED BY" }], rows),
    propertyTable([
      ["size per item", bytesText(itemBytes)],
      ["max_bytes", `${maxBytes / mib}mb, for all namespaces together`],
      ["--shards", `${shards}, so that the nodes fill evenly`],
      ["tag invalidations", `${rates.join(", ")}, per namespace`],
    ]),
    `Each node needs one core and a disk the size of its memory. One node is a spare.${witness}`,
  ].join("\n\n");
}
