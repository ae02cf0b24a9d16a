// Disk faults of the protocol scenario: slow, hung and full disks, damaged journals, and nodes that
// boot late. All of them run with a durable queue.

import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { limits } from "../../../../src/model/limits.js";
import { errorOf } from "../../../protocols/call.js";
import type { Tolerance } from "../../../protocols/checkers/finding.js";
import { sized } from "../../../protocols/values.js";
import { damageJournal, journalOf, readFiles } from "../../../world/live/journal-files.js";
import type { DiskFault, LiveNode } from "../../../world/live/live-node.js";
import { flipBit, truncate } from "../disk-nemeses.js";
import { type Installed, shuffled } from "../nemesis.js";
import {
  type Fault,
  type FaultContext,
  failover,
  installed,
  noErrors,
  outage,
  someReplica,
} from "./fault.js";

const cause = /disk|journal/;
const restartOfAll: Tolerance = { ...outage, losesMemory: true };
const stopMsMax = 30_000;
const bootMsMax = 45_000;
/** How long the last node stays away once the recovery has begun. */
const lateMs = 6000;

export const diskFaults = {
  "slow-disk": async (context) => {
    const syncMs = context.random.pick([50, 150, 450, 625]);
    const outcome = impair(someReplica(context), { syncMs }, 5000);
    return { ...(syncMs < 200 ? noErrors : outage), cause, outcome };
  },
  "hung-disk": async (context) => {
    const { cluster, random } = context;
    const { errorsForMs } = failover(context);
    const node = someReplica(context);
    const lastsMs = errorsForMs + limits.defaultDeadlineMs + 2000;
    const outcome = impair(node, { syncMs: 10 * lastsMs }, lastsMs);
    if (random.chance(0.5)) return { errorsForMs, cause, outcome };
    // An idle Raft log never syncs, so give it an entry that does not concern this node's shards.
    const other = (await cluster.operator.shards())?.find((one) => one.primary?.node !== node.id);
    void cluster.operator.handOver(other?.id ?? 0).catch(() => undefined);
    const whom = `${outcome.whom}, during a change of the shard map`;
    return { errorsForMs, cause, outcome: { ...outcome, whom } };
  },
  "full-disk": async (context) => {
    const { cluster, round, primary, markStart } = context;
    const outcome = impair(someReplica(context), { freeBytes: 2 ** 20 }, 10_000);
    // A node checks the free space only every few megabytes.
    const client = round.client({ protocol: "proxy", node: primary.id, namespace: "jobs" });
    const key = round.key("ballast");
    for (let at = 0; at < 20; at++) await client.call("SET", key, sized(String(at), 250_000));
    markStart();
    return { ...(cluster.nodes.size === 1 ? outage : failover(context)), cause, outcome };
  },
  "flipped-bit": (context) =>
    crashAndDamage(context, someReplica(context), (data) => damageJournal(data, flipBit(context))),
  "truncated-journal": (context) =>
    crashAndDamage(context, someReplica(context), (data) => damageJournal(data, truncate(context))),
  "older-journal": async (context) => {
    const node = someReplica(context);
    const files = readFiles(journalOf(node.dataDirectory));
    await delay(2000);
    return crashAndDamage(context, node, (data) => {
      rmSync(journalOf(data), { recursive: true });
      for (const [path, bytes] of files) {
        mkdirSync(dirname(path), { recursive: true });
        writeFileSync(path, bytes);
      }
      return "the journal of 2 s ago";
    });
  },
  "late-boot": async (context) => {
    const { cluster, random, primary, backup, spare } = context;
    const [first = backup, second = primary] = shuffled(random, [primary, backup]);
    const stop = async (node: LiveNode): Promise<void> => {
      node.terminate();
      if (!(await node.ended(stopMsMax))) await node.kill();
    };
    // A limit that the last node misses.
    await cluster.operator.setCluster({ recovery_timeout: "1s" });
    await stop(first);
    await delay(1500);
    await Promise.all([second.kill(), spare.kill()]);
    const late = random.pick([second, second, first, spare]);
    await bootAllBut(context, late);
    const whom = `${first.id} stops first, and ${late.id} boots last`;
    const undo = (): Promise<void> => cluster.operator.setCluster({ recovery_timeout: "none" });
    return { ...restartOfAll, outcome: installed(whom, [first, second, spare], 0, undo) };
  },
} as const satisfies Record<string, Fault>;

function impair(node: LiveNode, fault: DiskFault, lastsMs: number): Installed {
  node.setDiskFault(fault);
  const whom = `${node.id} with ${Object.entries(fault).flat().join(" ")}`;
  return installed(whom, [node], lastsMs, () => node.setDiskFault({}));
}

/** @param damage changes a data directory, and returns a description */
async function crashAndDamage(
  context: FaultContext,
  node: LiveNode,
  damage: (directory: string) => string,
): ReturnType<Fault> {
  const { cluster, random, primary, backup, spare } = context;
  const nodes = [...cluster.nodes.values()];
  const intact = node === primary ? backup : primary;
  const late = random.pick([intact, intact, node, spare]);
  // Frozen first, so that no node reacts to the exit of another.
  for (const one of nodes) one.pause();
  await Promise.all(nodes.map((one) => one.kill()));
  const whom = `${node.id}: ${damage(node.dataDirectory)}; ${late.id} boots last`;
  if (nodes.length > 1) await bootAllBut(context, late);
  else await bootAndAcceptDamage(context, node);
  return { ...restartOfAll, revertsJournal: nodes.length === 1, outcome: installed(whom, nodes) };
}

/** Without a replica, the queue stays closed until an operator follows the advice of `health`. */
async function bootAndAcceptDamage({ cluster }: FaultContext, node: LiveNode): Promise<void> {
  node.start();
  for (const deadline = performance.now() + bootMsMax; performance.now() < deadline; ) {
    const { code, output } = await cluster.operator.cachectl("--timeout", "3s", "health");
    if (code === 0) return;
    if (/at byte \d/.test(output)) await cluster.operator.cachectl("namespace", "recover", "jobs");
    await delay(500);
  }
}

/** Starts the other nodes, and gives them time to reopen the queue on their own. */
async function bootAllBut(context: FaultContext, late: LiveNode): Promise<void> {
  const { cluster, random, round } = context;
  const early = [...cluster.nodes.values()].filter((node) => node !== late);
  for (const node of shuffled(random, early)) node.start();
  const client = round.client({
    protocol: "proxy",
    node: random.pick(early).id,
    namespace: "jobs",
  });
  let deadline = performance.now() + bootMsMax;
  while (performance.now() < deadline) {
    const error = errorOf((await client.call("EXISTS", round.key("absent"))).reply);
    if (error === undefined) return;
    if (error.startsWith("NOREPLICAS")) deadline = Math.min(deadline, performance.now() + lateMs);
    await delay(250);
  }
}
