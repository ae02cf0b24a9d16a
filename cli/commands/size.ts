// `cachectl size`: how many nodes of what size a load needs. It asks no cluster.

import { type Command, InvalidArgumentError } from "commander";
import { firstShardsFor } from "../../src/model/first-shards.js";
import { limits } from "../../src/model/limits.js";
import { UsageError } from "../exit-code.js";
import { bytesText, facts, sizeText, table } from "../output/table.js";
import { type ClusterSize, type Demand, sizeOf } from "../sizing.js";
import { choiceOption, integerOption, type RegisterVerb, sizeOption } from "../verb.js";

type Flags = Omit<Demand, "memoryBytesMax"> & { readonly memory: number };

const mib = 1024 ** 2;

export function addSize(program: Command, register: RegisterVerb): void {
  const size = program
    .command("size")
    .description("calculates how many nodes a load needs; asks no cluster")
    .requiredOption("--items <count>", "items to keep, as 20m", countOption)
    .requiredOption("--value-bytes <size>", "mean size of a value", sizeOption)
    .option("--key-bytes <size>", "mean size of a key", sizeOption, 32)
    .option("--tags <n>", "tags of an item", integerOption(0, limits.tagsPerItemMax), 0)
    .option("--reads <count>", "reads a second at the peak", countOption, 0)
    .option("--writes <count>", "writes a second at the peak", countOption, 0)
    .option("--in-flight <n>", "requests at once of one client", integerOption(1, 65_536), 1)
    .option("--copies <n>", "copies of each shard", integerOption(1, 9), 2)
    .option("--regions <n>", "regions, which share the reads evenly", integerOption(1, 16), 1)
    .option("--survive <what>", "zone or region", choiceOption(["zone", "region"]), "zone")
    .option("--memory <size>", "most memory for items of a node", sizeOption, 8192 * mib);
  register<Flags>(size, async (context, { options }) => {
    check(options);
    const cluster = sizeOf({ ...options, memoryBytesMax: options.memory });
    const nodes = cluster.regions.reduce((sum, region) => sum + region.nodes, 0);
    if (nodes > limits.nodesMax) {
      const most = `a cluster has at most ${limits.nodesMax}`;
      throw new UsageError(`that takes ${nodes} nodes, and ${most}: divide the load`);
    }
    return context.emit({ nodes, ...cluster }, () => textOf(cluster));
  });
}

/** A count such as 500, 20k, 1.5m or 2b, in powers of 1000. */
function countOption(text: string): number {
  const [, digits, unit = ""] = /^(\d{1,12}(?:\.\d{1,3})?)([kmb]?)$/i.exec(text) ?? [];
  const count = Number(digits) * 1000 ** ["", "k", "m", "b"].indexOf(unit.toLowerCase());
  if (count <= 1e12) return Math.round(count);
  throw new InvalidArgumentError("it is a count such as 500, 20k or 1.5m, at most 1000b.");
}

function check({ valueBytes, keyBytes, memory, survive, regions, copies }: Flags): void {
  for (const [flag, bytes, most] of [
    ["--value-bytes", valueBytes, limits.valueBytesMax],
    ["--key-bytes", keyBytes, limits.keyBytesMax],
  ] as const) {
    if (bytes > most) throw new UsageError(`${flag} is at most ${sizeText(most)}`);
  }
  if (memory < 16 * mib) throw new UsageError("--memory is at least 16mb");
  if (survive === "region" && (regions < 2 || copies < 2)) {
    throw new UsageError("--survive region needs at least two regions and two copies");
  }
}

/** Four or more for each node of a region. A power of two gives all shards as many slots. */
function shardsFor(regions: ClusterSize["regions"]): number {
  const nodes = Math.max(...regions.map((region) => region.nodes));
  return Math.max(firstShardsFor(nodes), 2 ** Math.ceil(Math.log2(4 * nodes)));
}

function textOf({ itemBytes, maxBytes, regions, needsWitness }: ClusterSize): string {
  const right = (head: string) => ({ head, align: "right" as const });
  const heads = ["COPIES", "NODES", "--memory", "CONTAINER", "BUSY"].map(right);
  const rows = regions.map((region) => [
    region.role,
    region.copies,
    region.nodes,
    `${Math.ceil(region.memoryBytes / mib)}mb`,
    `${Math.ceil(region.containerBytes / mib)}mb`,
    `${Math.round((100 * region.cores) / region.nodes)} %`,
    region.limitedBy,
  ]);
  const witness = needsWitness ? "\nA witness in a third region must vote, too." : "";
  return [
    table([{ head: "REGION" }, ...heads, { head: "LIMITED BY" }], rows),
    facts([
      ["an item takes", bytesText(itemBytes)],
      ["max_bytes", `${maxBytes / mib}mb, for all namespaces together`],
      ["--shards", `${shardsFor(regions)}, so that the nodes fill evenly`],
    ]),
    `Each node needs a core, and a disk as large as its memory. One may be missing.${witness}`,
  ].join("\n\n");
}
