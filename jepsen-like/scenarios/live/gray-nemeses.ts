// Gray failures (nemeses) for real clusters: a shard's backup stalls or loses its link, and then
// its primary is killed.

import { setTimeout as delay } from "node:timers/promises";
import type { LiveNode } from "../../world/live/live-node.js";
import { someCut } from "./link-nemeses.js";
import { type Nemesis, type NemesisContext, noVictim, type Outcome } from "./nemesis.js";
import { kill } from "./process-nemeses.js";

type Pair = { readonly primary: LiveNode; readonly backup: LiveNode };
/** Begins a stall, and returns the function that ends it. */
type Stall = (context: NemesisContext, pair: Pair) => () => void;

export const grayNemeses = {
  "crash-after-pause": (context) => crashAfter(context, pauseBackup),
  "crash-after-cut": (context) => crashAfter(context, cutPair),
} as const satisfies Record<string, Nemesis>;

function pauseBackup(_context: NemesisContext, { backup }: Pair): () => void {
  backup.pause();
  return () => backup.resume();
}

function cutPair(context: NemesisContext, { primary, backup }: Pair): () => void {
  const { network } = context.cluster;
  network.setPair(primary.id, backup.id, someCut(context));
  return () => network.heal();
}

/** The stall outlasts the in-sync timeout, and ends with the crash. */
async function crashAfter(context: NemesisContext, stall: Stall): Promise<Outcome> {
  const { random, leaseMs } = context;
  const pairs = await pairsOf(context);
  if (pairs.length === 0) return noVictim;
  const pair = random.pick(pairs);
  const endStall = stall(context, pair);
  await delay(leaseMs * (1 + 2 * random.float()));
  const crash = await kill(context, [pair.primary]).finally(endStall);
  if (crash.kind !== "installed") return crash;
  return { ...crash, whom: `${pair.backup.id}, then ${pair.primary.id}` };
}

/** Each shard's primary with each of its backups, if that primary may be killed. */
async function pairsOf({ cluster }: NemesisContext): Promise<Pair[]> {
  const pairs: Pair[] = [];
  for (const [name, shards] of await cluster.primaries()) {
    const primary = cluster.node(name);
    if (primary.isNeverRestarted) continue;
    for (const { node } of shards.flatMap(({ backups }) => backups)) {
      pairs.push({ primary, backup: cluster.node(`${node}`) });
    }
  }
  return pairs;
}
