// Disk faults (nemeses) for real clusters: the disk fills up while a node runs, or is corrupted
// while it is stopped.

import { setTimeout as delay } from "node:timers/promises";
import { demand } from "../../../src/drill/checkers/violation.js";
import type { LiveNode } from "../../world/live/live-node.js";
import { anyRestartable, type Nemesis, type NemesisContext, type Outcome } from "./nemesis.js";

export const diskNemeses = {
  "disk-full": async (context) => diskFull(context, anyRestartable(context)),
  "store-bit-flip": async (context) =>
    damageStore(context, anyRestartable(context), flipBit(context)),
  "store-truncate": async (context) =>
    damageStore(context, anyRestartable(context), truncate(context)),
} as const satisfies Record<string, Nemesis>;

/** Milliseconds within which a node must have started or refused to. */
const decidedMsMax = 20_000;
const pollMs = 50;
/** A log that lost this many bytes lost more than the batch in flight when its process died. */
const unsyncedBytesMax = 4000;

/** No file of the node's process may grow: every write of its log fails as on a full disk. */
async function diskFull(
  { cluster, leaseMs, markStart }: NemesisContext,
  node: LiveNode,
): Promise<Outcome> {
  markStart();
  if (!node.limitFiles(1)) {
    return { kind: "skipped", why: "this system cannot limit the files of a running process" };
  }
  // Only writes can fail, so all nodes get handovers to write.
  for (const shard of [0, 1]) await cluster.operator.handOver(shard).catch(() => undefined);
  await delay(2 * leaseMs);
  return {
    kind: "installed",
    whom: node.id,
    victims: [node.id],
    lastsMs: 3 * leaseMs,
    undo: async () => {
      // The same process must repeat its failed write, and continue.
      node.limitFiles(undefined);
    },
  };
}

type Change = (bytes: Buffer) => Buffer;

export function flipBit({ random }: NemesisContext): Change {
  return (bytes) => {
    const changed = Buffer.from(bytes);
    const at = random.between(0, Math.max(0, bytes.length - 1));
    changed[at] = (changed[at] ?? 0) ^ (1 << random.between(0, 7));
    return changed;
  };
}

export function truncate({ random }: NemesisContext): Change {
  return (bytes) => bytes.subarray(0, Math.floor(bytes.length * random.float()));
}

/**
 * Damages the store of a dead node and starts it: it must serve or refuse. A node that refuses
 * continues with an empty disk, and gets the undamaged old one back at the end.
 */
async function damageStore(
  { cluster, leaseMs, markStart }: NemesisContext,
  node: LiveNode,
  change: Change,
): Promise<Outcome> {
  markStart();
  await node.kill();
  node.copyDisk();
  const { what, cut } = node.damageStore(change);
  node.start();
  node.allowExit();
  const decision = await decisionOf(node, async () => {
    const status = await cluster.operator.statusOf(node.id).catch(() => undefined);
    return status !== undefined;
  });
  if (decision === "refuses") {
    await node.kill();
    const { id } = node;
    node.emptyDisk();
    node.start();
    return {
      kind: "installed",
      whom: `${what} of ${id}, which refused and got an empty disk`,
      victims: [id],
      lastsMs: 4 * leaseMs,
      undo: () => restoreDisk(node),
    };
  }
  if (decision === "undecided") {
    await restoreDisk(node);
    return { kind: "indeterminate", why: `${node.id} neither began nor ended` };
  }
  // Every batch was synced. Only the very last may not have been acknowledged to another node.
  demand(
    cut < unsyncedBytesMax,
    "corruption",
    () => `${node.id} goes on without ${cut} bytes of ${what}`,
  );
  return {
    kind: "installed",
    whom: `${what} of ${node.id}, which recovered`,
    victims: [node.id],
    lastsMs: leaseMs,
    undo: async () => node.revive(),
  };
}

async function restoreDisk(node: LiveNode): Promise<void> {
  await node.kill();
  node.restoreDisk();
  node.start();
}

async function decisionOf(
  node: LiveNode,
  responds: () => Promise<boolean>,
): Promise<"serves" | "refuses" | "undecided"> {
  const deadline = performance.now() + decidedMsMax;
  while (performance.now() < deadline) {
    if (node.pid === undefined) return "refuses";
    if (await responds()) return "serves";
    await delay(pollMs);
  }
  return "undecided";
}
