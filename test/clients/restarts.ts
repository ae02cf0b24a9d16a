// What both client checks share: their nodes, the faults, and the form of their results.

import { setTimeout as delay } from "node:timers/promises";
import type { ProcessCluster } from "../support/cluster.js";
import { log } from "../support/command-line.js";

export const nodes: readonly string[] = ["n1", "n2", "n3"];

export type Row = Readonly<Record<string, string | number>>;

export async function restartNode(
  cluster: ProcessCluster,
  node: string,
  how: "terminate" | "kill",
): Promise<void> {
  log(`${how} ${node}`);
  const program = cluster.program(node);
  program[how]();
  await program.ended();
  await delay(2000);
  program.start();
  await cluster.untilHealthy();
}
