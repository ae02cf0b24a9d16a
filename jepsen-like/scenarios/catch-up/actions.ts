// The faults and operations that start or disturb a catch-up. Each one returns as soon as the
// catch-up can begin, so that the next one can interrupt it.

import type { Random } from "../../../src/base/random.js";
import { movesByShard } from "../../../src/core/control/state/operation.js";
import { journalModes } from "../../../src/model/settings.js";
import { allReplicasOf, type Shard } from "../../../src/model/shard-map.js";
import type { SimNode } from "../../world/sim/sim-node.js";
import type { DataLoad } from "../data/data-load.js";
import { durable } from "../data/namespaces.js";
import { waitFor } from "../directed/fixture/parts.js";
import type { Stage } from "../directed/fixture/stage.js";
import type { SlowLinks } from "./slow-links.js";

export type Context = {
  readonly stage: Stage;
  readonly random: Random;
  readonly links: SlowLinks;
  readonly load: DataLoad;
  /** The target of the action, and one of its replicas. */
  readonly shard: Shard;
  readonly node: SimNode;
};
type Action = (context: Context) => void;

const shardsMax = 4;
const ignore = (): void => undefined;

export const starters: Readonly<Record<string, Action>> = {
  depose: (context) => depose(context, ignore),
  "depose-and-restart": (context) => depose(context, (node) => stop(context, node, "close")),
  crash({ stage, node }) {
    const { shards } = stage.cluster.control.newest;
    if (shards.some(({ inSync }) => inSync.every((one) => one.node === node.id))) return;
    stage.kill(node);
    node.boot();
  },
  restart(context) {
    const { stage, random, node } = context;
    stop(context, node, "terminate");
    stage.runFor(random.pick([0, 300, 1500]));
  },
  "restart-all"(context) {
    const { stage } = context;
    for (const node of stage.others()) node.close();
    for (const node of stage.others()) stop(context, node);
  },
  move,
  reshard,
};

export const disturbances: Readonly<Record<string, Action>> = {
  "reset-connections": ({ links, node }) => links.reset(node),
  "delay-replication"({ links, node, random }) {
    links.delayMs.set(node.id, random.pick([0, 10, 60, 120, 200, 300]));
  },
  pause({ stage, random, node }) {
    stage.pause(node);
    stage.runFor(random.pick([120, 250, 700]));
    stage.resume(node);
  },
  "move-again"(context) {
    const { stage, shard } = context;
    const isMoving = () => movesByShard(stage.cluster.control.newest.inProgress).has(shard.id);
    const target = stage.others().find(({ id }) => id === shard.joining[0]?.node);
    if (!isMoving() || target === undefined) return;
    stage.cancelMove(shard.id);
    if (waitFor(stage, () => !isMoving(), 200)) move(context, target);
  },
  "hand-over": ({ stage, shard, node }) => stage.handOver(shard.id, node),
  reshard,
  "journal-mode"({ stage, random }) {
    const journal = random.pick([...journalModes]);
    for (const { disk } of stage.others()) disk.journal.hangsUntil = stage.now + 200;
    stage.runOnLeader(({ cluster }, options) => cluster.set({ journal }, options, ignore));
  },
  "change-policy": ({ load }) => load.changePolicy(),
  "change-durability"({ stage, random }) {
    const config = { durable: `${random.chance(0.5)}` };
    stage.runOnLeader(({ admin }, options) => {
      admin.setNamespace({ name: durable, config, expectVersion: 0 }, options, ignore);
    });
  },
  flush: ({ load }) => load.empty("flush-namespace"),
  recreate: ({ load }) => load.empty("delete-namespace"),
  burst: ({ load }) => load.traffic.send(80),
};

/**
 * Isolates a primary, which accepts writes until its lease ends.
 * @param companions the nodes that still receive those writes
 */
export function depose(
  context: Context,
  meanwhile: (node: SimNode) => void,
  companions: readonly SimNode[] = [],
): void {
  const { stage, links, shard, random } = context;
  const { traffic } = context.load;
  const primary = stage.cluster.primaryOf(shard.id);
  if (primary === undefined) return;
  const isolated = [primary, ...companions];
  const others = stage.others(...isolated);
  traffic.send(10);
  stage.runFor(random.pick([5, 50, 300]));
  stage.cut(isolated, others);
  links.reset(primary);
  // A rewind refetches every key of a lost write, so many lost writes would repair too much.
  for (let left = random.pick([1, 3, 10]); left > 0; left--) {
    traffic.sendAny(4);
    stage.runFor(40);
  }
  traffic.isPaused = true;
  const isReplaced = () => others.some((node) => stage.serves(node, shard.id));
  waitFor(stage, isReplaced, 4000);
  meanwhile(primary);
  traffic.isPaused = false;
  traffic.send(random.pick([0, 5, 40]));
  stage.runFor(random.pick([0, 100]));
  stage.reconnect(isolated, others);
}

/** Splits or merges, and may change a setting while the shard is released. */
function reshard(context: Context): void {
  const { stage, shard, random } = context;
  const { shards } = stage.cluster.control.newest;
  const next = shards.find(({ slots }) => slots.lo === shard.slots.hi + 1);
  if (next !== undefined && random.chance(0.6)) stage.merge(shard.id, next.id);
  else if (shards.length < shardsMax) stage.split(shard.id);
  const primary = stage.cluster.primaryOf(shard.id)?.running?.driver.shard(shard.id);
  if (!waitFor(stage, () => primary?.replica.released() !== undefined, 300)) return;
  const name = random.pick(["journal-mode", "journal-mode", "change-policy", "flush", "nothing"]);
  if (stage.cluster.leader() !== undefined) disturbances[name]?.(context);
}

export function stop({ stage, random }: Context, node: SimNode, how?: "close" | "terminate"): void {
  if (how !== undefined) node[how]();
  waitFor(stage, () => node.running === undefined, 4000);
  node.kill();
  if (random.chance(0.2)) node.disk.damageCheckpoint("last items");
}

function move({ stage, shard, random }: Context, target?: SimNode): void {
  const holders = allReplicasOf(shard).map(({ node }) => node);
  const free = target ? [target] : stage.others().filter(({ id }) => !holders.includes(id));
  if (free.length > 0 && stage.cluster.leader()) stage.move(shard.id, random.pick(free));
}
