// Starts a long activity, prolongs it, and causes an event meanwhile. Chance alone would need
// thousands of seeds for some pairs, such as a merge during a rewind.

import { followersOf } from "../../../src/model/shard-map.js";
import type { Activity, Overlap, ShardEvent } from "../../world/sim/overlaps.js";
import type { SimNode } from "../../world/sim/sim-node.js";
import { isInSync, waitFor } from "../directed/fixture/parts.js";
import { type Context, depose, stop } from "./actions.js";

const slowPartMs = 1200;
const stops = ["terminate", "close"] as const;

/** A merge waits for all other replicas, so only a read replica can be busy meanwhile. */
export function needsReadReplica({ event, activity }: Overlap): boolean {
  return event === "merge" && activity !== "journal-base";
}

/** Each one returns the node on which the activity will begin. */
const starters: Readonly<Record<Activity, (context: Context) => SimNode>> = {
  scan(context) {
    const node = missSplit(context);
    awaitActivity(context, node, "comparing-scan");
    // A replica that reports its position again drops what it could have compared.
    context.stage.runFor(15);
    context.links.reset(node);
    return node;
  },
  "comparing-scan": missSplit,
  rewind(context) {
    const { stage, shard, node } = context;
    const primary = stage.primary(shard.id);
    const isFollower = isReadReplica(context);
    if (!isFollower) context.links.delayMs.set(primary.id, 30);
    depose(context, () => undefined, isFollower ? stage.region("us") : []);
    return isFollower ? node : primary;
  },
  "checkpoint-write"({ node, random }) {
    node[random.pick(stops)]();
    return node;
  },
  "checkpoint-load"(context) {
    const { stage, node, random } = context;
    // A node loses its read replicas if the leader learns of its stop in time.
    if (isReadReplica(context)) stage.cut([node], stage.others(node));
    stop(context, node, random.pick(stops));
    stage.reconnect([node], stage.others(node));
    node.boot();
    return node;
  },
  "journal-base"({ stage, node }) {
    stage.changeSettings({ journal: "synced" });
    return node;
  },
  recovery({ stage, node, random }) {
    for (const one of stage.others()) stage.kill(one);
    // The recovery waits for the journals.
    for (const { disk } of stage.others()) {
      disk.journal.hangsUntil = stage.now + random.between(3000, 6000);
    }
    stage.cluster.bootAll();
    return node;
  },
};

const events: Readonly<Record<ShardEvent, (context: Context) => void>> = {
  write: ({ load }) => load.traffic.send(30),
  split: ({ stage, shard }) => stage.split(shard.id),
  merge: ({ stage }) => stage.merge(0, 1),
  failover: ({ stage, shard }) => crash(stage, stage.primary(shard.id)),
  flush: ({ load }) => load.empty("flush-namespace"),
  "policy-change": ({ load }) => load.changePolicy(),
};

/** Call this on a healthy cluster. The attempt may fail: coverage counts results. */
export function provoke(context: Context, { name, activity, event }: Overlap): void {
  const { stage, links, shard } = context;
  const { cluster } = stage;
  stage.note(`provoking a ${name}`);
  if (event === "merge") {
    // Otherwise the merge begins with a handover, whose new epoch ends some activities.
    stage.handOver(0, stage.primary(1));
    stage.runFor(100);
  }
  links.delayMs.set(context.node.id, 10);
  const node = starters[activity](context);
  const { partMsMax } = node.disk;
  if (awaitActivity(context, node, activity)) {
    const isReplication = ["scan", "comparing-scan", "rewind"].includes(activity);
    const isSlowEvent = ["split", "merge", "failover"].includes(event);
    if (isReplication && isSlowEvent) links.stall(node);
    if (activity.startsWith("checkpoint")) node.disk.partMsMax = slowPartMs;
    const isReady = () => cluster.leader() !== undefined && !!cluster.primaryOf(shard.id);
    if (waitFor(stage, isReady, 2000)) events[event](context);
    waitFor(stage, () => name in cluster.overlaps.counts, 3000);
    links.resume();
  }
  node.disk.partMsMax = partMsMax;
  if (activity === "checkpoint-write") stop(context, node);
  cluster.bootAll();
}

function awaitActivity({ stage, shard }: Context, node: SimNode, activity: Activity): boolean {
  return waitFor(stage, () => stage.cluster.overlaps.activityOf(node, shard.id) === activity, 4000);
}

/** No replica can resume from before a split, so it compares its items. */
function missSplit({ stage, links, shard, node }: Context): SimNode {
  const { shardCount } = stage.cluster;
  links.stall(node);
  waitFor(stage, () => !isInSync(stage, shard.id, node), 2000);
  stage.split(shard.id, shard.slots.hi);
  waitFor(stage, () => stage.cluster.shardCount > shardCount, 2000);
  links.resume();
  return node;
}

function isReadReplica({ shard, node }: Context): boolean {
  return followersOf(shard).some((one) => one.node === node.id);
}

function crash(stage: Context["stage"], node: SimNode): void {
  stage.kill(node);
  node.boot();
}
