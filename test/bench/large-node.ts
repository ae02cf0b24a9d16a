// `npm run bench -- large`: one node with 50 million small items, sized as `cachectl size`
// recommends. It is filled, evicts, restarts, and fills a new replica. Needs 11 GB; `--quick` uses
// 3 million items.

import { once } from "node:events";
import { createConnection, type Socket } from "node:net";
import { setTimeout as delay } from "node:timers/promises";
import { table } from "../../cli/output/table.js";
import { memoryPerBudget } from "../../cli/sizing.js";
import { plainFootprint } from "../../src/core/cache/footprint.js";
import { containerBytesFor } from "../../src/model/memory/container.js";
import { connect } from "../../src/sdk/index.js";
import { untilHealthy } from "../support/cluster-health.js";
import { ClusterLauncher } from "../support/cluster-launcher.js";
import { type BenchOptions, type BenchResult, log, runBench } from "../support/command-line.js";
import { holdfastVersion, peakResidentBytes, processCpuUs } from "../support/machine.js";
import { quantile, rounded } from "../support/samples.js";

const mib = 1024 ** 2;
const [keyBytes, valueBytes] = [12, 20];
const bulk = (text: string): string => `$${text.length}\r\n${text}\r\n`;
const set = `*3\r\n${["SET", "0".repeat(keyBytes), "v".repeat(valueBytes)].map(bulk).join("")}`;
const keyEnd = set.indexOf("0".repeat(keyBytes)) + keyBytes;
const okBytes = "+OK\r\n".length;
/** Sets in one pipeline: while filling, and while latency is measured. */
const batch = { fill: 4000, evict: 20 };
const evictSeconds = 20;

/** Sends pipelines of sets with new keys, at little cost to this process. */
class Writer {
  written = 0;
  readonly #socket: Socket;

  constructor(socket: Socket) {
    this.#socket = socket;
  }

  async send(count: number): Promise<void> {
    const bytes = Buffer.from(set.repeat(count));
    for (let at = 0; at < count; at++) {
      let digit = at * set.length + keyEnd;
      for (let rest = this.written++; rest > 0; rest = Math.floor(rest / 10))
        bytes[--digit] = 48 + (rest % 10);
    }
    this.#socket.write(bytes);
    for (let left = count * okBytes; left > 0; ) {
      let chunk: Buffer | null = this.#socket.read();
      for (; chunk === null; chunk = this.#socket.read()) await once(this.#socket, "readable");
      if (chunk.includes("-"))
        throw new Error(`a set failed: ${chunk.subarray(chunk.indexOf("-"), 4000)}`);
      left -= chunk.length;
    }
  }
}

async function bench({ basePort, quick }: BenchOptions): Promise<BenchResult> {
  const items = quick ? 3_000_000 : 50_000_000;
  const memoryBytes = Math.ceil(items * plainFootprint(keyBytes + valueBytes) * memoryPerBudget);
  const record: Record<string, number> = {};
  const report = (what: string, value: number): void => {
    record[what] = rounded(value);
    log(`${what}: ${record[what]}`);
  };
  const timed = async (what: string, work: () => Promise<unknown>): Promise<void> => {
    const from = performance.now();
    await work();
    report(what, (performance.now() - from) / 1000);
  };
  await using launcher = new ClusterLauncher({ nodes: 1, basePort });
  const fields = { memory: `${memoryBytes}`, leaseMs: 10_000, stopTimeout: "10m" };
  await launcher.configure(({ redisAddresses }) => ({
    ...fields,
    redisProxy: redisAddresses?.redisProxy,
  }));
  launcher.start();
  const first = launcher.program("n1");
  await delay(5000);
  await using client = await connect({ endpoints: launcher.addresses, timeoutMs: 60_000 });
  const awaitHealthy = () => untilHealthy(client, launcher.programs);
  // So many items can take longer than the time limit of one wait.
  const awaitRecovery = () => awaitHealthy().catch(awaitHealthy).catch(awaitHealthy);
  const itemCount = async () =>
    (await client.admin.namespaceStats({ name: "default" })).stats[0]?.items ?? 0;
  await awaitRecovery();
  const pid = first.pid ?? 0;
  const socket = createConnection(
    Number(first.planned.redisAddresses?.redisProxy.split(":")[1]),
    "127.0.0.1",
  );
  const writer = new Writer(socket.setNoDelay());
  await timed("fill, s", async () => {
    while (writer.written < items) await writer.send(batch.fill);
  });
  report("fill, CPU µs an item", processCpuUs(pid) / items);
  report("items kept", await itemCount());
  while (writer.written < items * 1.02) await writer.send(batch.fill);
  const [times, before, from] = [[] as number[], processCpuUs(pid), writer.written];
  for (
    const end = performance.now() + evictSeconds * 1000;
    performance.now() < end;
    await delay(1)
  ) {
    const sent = performance.now();
    await writer.send(batch.evict);
    times.push(performance.now() - sent);
  }
  socket.destroy();
  report("evicting sets a second", (writer.written - from) / evictSeconds);
  report("evicting, CPU µs a set", (processCpuUs(pid) - before) / (writer.written - from));
  for (const part of [50, 99, 100]) report(`evicting, p${part} ms`, quantile(times, part / 100));
  report("--memory, MB", memoryBytes / mib);
  report("container, MB", containerBytesFor(memoryBytes) / mib);
  report("peak resident, MB", peakResidentBytes(pid) / mib);
  await timed("stop, s", () => first.stop(600_000));
  first.start(undefined, ["--trust-outages", "on"]);
  await timed("start, s", awaitRecovery);
  report("items after the restart", await itemCount());
  const second = launcher.join("n2", fields);
  await timed("refill of a replica, s", awaitRecovery);
  report("items after the refill", await itemCount());
  report(
    "peak resident after both, MB",
    Math.max(...[first, second].map((one) => peakResidentBytes(one.pid ?? 0))) / mib,
  );
  const text = table([{ head: "WHAT" }, { head: "MEASURED" }], Object.entries(record));
  return { versions: { holdfast: holdfastVersion() }, text, record };
}

runBench("bench large", bench);
