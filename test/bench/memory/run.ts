// `npm run bench -- memory`: the resident memory of whole processes with mixed value sizes, beside
// Redis. Exits with 1 if a node exceeds the documented container limit. Needs Linux and 4 GB.

import { table } from "../../../cli/output/table.js";
import { containerBytesFor } from "../../../src/model/memory/container.js";
import { type BenchOptions, type BenchResult, log, runBench } from "../../support/command-line.js";
import { holdfastVersion } from "../../support/machine.js";
import { newestRedis } from "../../support/redis-server.js";
import { rounded } from "../../support/samples.js";
import { type Measurement, measureHoldfast, measureRedis, protocolNames } from "./measure.js";

type Row = Readonly<Record<string, string | number | null>>;

const mib = 2 ** 20;
const setups = {
  node: { nodes: 1, memoryBytes: 256 * mib },
  large: { nodes: 1, memoryBytes: 2048 * mib },
  cluster: { nodes: 3, memoryBytes: 256 * mib },
};
const setupNames = Object.keys(setups) as (keyof typeof setups)[];
/** `redis` is the server to compare with; the others are Holdfast's protocols. */
const subjects = [...protocolNames, "redis"] as const;
const heads = [
  "SETUP",
  "SUBJECT",
  "IDLE",
  "PEAK",
  "IN REBUILD",
  "LIMIT",
  "DATA",
  "DATA/PEAK",
  "FLUSHED",
  "FAILED",
];

async function bench({ basePort, quick, only }: BenchOptions): Promise<BenchResult> {
  const chosen = <Part extends string>(parts: readonly Part[], usual = parts): readonly Part[] =>
    parts.some((part) => only?.has(part)) ? parts.filter((part) => only?.has(part)) : usual;
  const peer = newestRedis();
  const rows: Row[] = [];
  for (const setup of chosen(setupNames, quick ? ["node"] : setupNames)) {
    for (const subject of chosen(subjects, setup === "large" ? ["resp", "redis"] : subjects)) {
      const plan = { basePort, quick, ...setups[setup] };
      if (subject !== "redis") {
        const measurement = await measureHoldfast({ ...plan, protocol: subject });
        const limit = containerBytesFor(plan.memoryBytes);
        if (Math.max(measurement.peak, measurement.rebuildPeak ?? 0) > limit) process.exitCode = 1;
        rows.push({ setup, subject, ...figuresOf(measurement, limit) });
      } else if (peer !== undefined && plan.nodes === 1) {
        const measurement = await measureRedis(peer.program, { ...plan, protocol: "resp" });
        rows.push({ setup, subject, ...figuresOf(measurement) });
      } else continue;
      log(JSON.stringify(rows.at(-1)));
    }
  }
  const cells = rows.map((row) => Object.values(row).map((cell) => cell ?? ""));
  return {
    versions: { Holdfast: holdfastVersion(), ...(peer && { peer: peer.name }) },
    text: `Resident memory in MiB\n\n${table(
      heads.map((head) => ({ head })),
      cells,
    )}`,
    record: { rows },
  };
}

function figuresOf(
  { idle, peak, rebuildPeak, data, flushed, failed }: Measurement,
  limit?: number,
): Row {
  const inMib = (bytes?: number) => (bytes === undefined ? null : Math.round(bytes / mib));
  return {
    idleMb: inMib(idle),
    peakMb: inMib(peak),
    rebuildPeakMb: inMib(rebuildPeak),
    limitMb: inMib(limit),
    dataMb: inMib(data),
    dataPerPeak: data === undefined ? null : rounded(data / peak),
    flushedMb: inMib(flushed),
    failed,
  };
}

runBench("bench memory", bench, [...setupNames, ...subjects]);
