// `npm run bench -- mix --idle 10000`: the cost of idle connections, and their effect on other
// clients.

import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";
import { openFilesMax } from "../../../src/platform/descriptor-watch.js";
import { log } from "../../support/command-line.js";
import { residentBytes } from "../../support/machine.js";
import { median, rounded } from "../../support/samples.js";

/** The cost of idle connections. */
export type IdleCost = {
  readonly connections: number;
  readonly bytesEach: number;
  /** The throughput of other clients with the idle connections, relative to that without them. */
  readonly othersRatio: number;
};

/** The maximum memory of one idle connection. */
export const idleBytesMax = 20 * 1024;
/** Additional file descriptors that each side needs. */
const otherFiles = 3000;
/** The time allowed for a node to release temporary memory. */
const pauseMs = 3000;

/**
 * @param pid the node's process
 * @param perSecond measures the throughput of other clients
 */
export async function measureIdle(
  {
    connections,
    port,
    pid,
    rounds,
  }: { connections: number; port: number; pid: number; rounds: number },
  perSecond: () => Promise<number>,
): Promise<IdleCost> {
  const files = openFilesMax() ?? Number.POSITIVE_INFINITY;
  if (connections + otherFiles > files) {
    throw new Error(`--idle ${connections}: a process may open only ${files} files (ulimit -n)`);
  }
  await perSecond();
  const ratios: number[] = [];
  const bytes: number[] = [];
  for (let round = 0; round < rounds; round++) {
    const without = await perSecond();
    const before = await idleBytes(pid);
    const clients = await openIdle(port, connections);
    const held = (await idleBytes(pid)) - before;
    // Later rounds reuse the memory, so only the first is meaningful.
    if (round === 0) bytes.push(held);
    ratios.push((await perSecond()) / without);
    log(`round ${round + 1} of ${rounds}: ${Math.round(held / connections)} bytes each`);
    await stopChild(clients);
  }
  return {
    connections,
    bytesEach: Math.round((bytes[0] ?? 0) / connections),
    othersRatio: rounded(median(ratios)),
  };
}

/** The minimum memory use over an interval, to exclude garbage. */
async function idleBytes(pid: number): Promise<number> {
  const until = performance.now() + pauseMs;
  let least = Number.POSITIVE_INFINITY;
  while (performance.now() < until) {
    least = Math.min(least, residentBytes(pid));
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
  return least;
}

async function openIdle(port: number, connections: number): Promise<ChildProcess> {
  const program = fileURLToPath(new URL("./idle-clients.ts", import.meta.url));
  const child = fork(program, [`${port}`, `${connections}`], { execArgv: ["--import", "tsx"] });
  process.once("exit", () => child.kill("SIGKILL"));
  const failed = once(child, "exit").then(() => {
    throw new Error("the idle clients have ended");
  });
  await Promise.race([once(child, "message"), failed]);
  failed.catch(() => undefined);
  return child;
}

async function stopChild(child: ChildProcess): Promise<void> {
  const ended = once(child, "exit");
  child.disconnect();
  await ended;
}
