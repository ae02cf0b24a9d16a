// The faults that the random scenarios inject. Each affects a node, link, disk or clock and can be
// undone. Its target is chosen when it starts, based on the current leader and primaries.

import { crashInWrite, fillDisk, flipBit, hangDisk, slowDisk } from "./faults/disk-faults.js";
import { anyNode, type Fault, shuffled, somePrimary } from "./faults/fault.js";
import { crashAfter, stalls } from "./faults/gray-faults.js";
import { handOver, pauseInPhase, soonAfterHandOver } from "./faults/hand-over-faults.js";
import {
  breakJournal,
  changeJournalMode,
  cutPower,
  hangJournal,
  rotJournal,
} from "./faults/journal-faults.js";
import { flipPolicies, hotKey, memoryPressure } from "./faults/load-faults.js";
import {
  bridge,
  cutClients,
  cutFromBackups,
  cutOneWay,
  cutPair,
  degrade,
  isolate,
  oldMaps,
  partition,
  split,
  splitBrainProbe,
  swizzleClog,
} from "./faults/network-faults.js";
import {
  emptyMinority,
  startWithJoin,
  startWithOtherId,
  startWithOtherVoters,
  swapDirectories,
} from "./faults/operator-faults.js";
import {
  changeRelease,
  jumpWall,
  kill,
  killHalfOfPrimaries,
  pause,
  pauseForLeases,
  pauseForSeconds,
  replace,
  restartEmpty,
  rollingRestart,
  stall,
  startTwin,
  stopAndReturn,
  stopAndWipe,
  stopCluster,
  suspend,
  terminate,
} from "./faults/process-faults.js";

import {
  cutBetweenRegions,
  cutRegion,
  cutRegionOneWay,
  killRegion,
  leadFromRegion,
  loseRegion,
  returnApart,
  slowRegion,
} from "./faults/region-faults.js";
import {
  drainNode,
  mergeShards,
  mergeStorm,
  moveShard,
  removeNode,
  reshardStorm,
  splitShard,
} from "./faults/reshard-faults.js";
import { changeVoters } from "./faults/voter-faults.js";

export const faults = {
  kill: (context) => kill(context, [anyNode(context)]),
  "kill-leader": (context) => kill(context, [context.cluster.leader()]),
  "kill-primary": (context) => kill(context, [somePrimary(context)]),
  "kill-leader-and-primary": (context) =>
    kill(context, [context.cluster.leader(), somePrimary(context)]),
  "kill-half-of-primaries": (context) => killHalfOfPrimaries(context),
  "kill-all": (context) => kill(context, [...context.cluster.nodes.values()]),
  terminate: (context) => terminate(context, anyNode(context)),
  "stop-and-restart-all": (context) => stopCluster(context),
  "stop-and-return": (context) => stopAndReturn(context, [anyNode(context)]),
  "stop-two-and-return": (context) => {
    return stopAndReturn(
      context,
      shuffled(context.random, [...context.cluster.nodes.values()]).slice(1, 3),
    );
  },
  "stop-all-and-return": (context) => stopAndReturn(context, [...context.cluster.nodes.values()]),
  "stop-and-wipe": (context) => stopAndWipe(context, anyNode(context)),
  "rolling-restart": (context) => rollingRestart(context),
  pause: (context) => pause(context, anyNode(context)),
  "pause-leader": (context) => pause(context, context.cluster.leader()),
  "pause-primary": (context) => pause(context, somePrimary(context)),
  "pause-half-a-lease": (context) => pauseForLeases(context, somePrimary(context), 0.5),
  "pause-one-and-a-half-leases": (context) => pauseForLeases(context, somePrimary(context), 1.5),
  "pause-five-leases": (context) => pauseForLeases(context, somePrimary(context), 5),
  "pause-for-seconds": (context) => pauseForSeconds(context, anyNode(context)),
  stall: (context) => stall(context, anyNode(context)),
  suspend: (context) => suspend(context, anyNode(context)),
  replace: (context) => replace(context, anyNode(context)),
  "copy-machine": (context) => startTwin(context, anyNode(context)),
  "restart-empty": (context) => restartEmpty(context, anyNode(context)),
  "mistake-voters": (context) => startWithOtherVoters(context),
  "mistake-join": (context) => startWithJoin(context),
  "mistake-id": (context) => startWithOtherId(context),
  "mistake-swapped-directories": (context) => swapDirectories(context),
  "mistake-emptied-minority": (context) => emptyMinority(context),
  "change-release": (context) => changeRelease(context, anyNode(context)),
  "hang-disk": (context) => hangDisk(context, anyNode(context)),
  "hang-leader-disk": (context) => hangDisk(context, context.cluster.leader()),
  "slow-disk": (context) => slowDisk(context, anyNode(context)),
  "fill-disk": (context) => fillDisk(context, anyNode(context)),
  "fill-leader-disk": (context) => fillDisk(context, context.cluster.leader()),
  "lose-unsynced-tail": (context) => crashInWrite(context, anyNode(context), "lost"),
  "tear-last-write": (context) => crashInWrite(context, anyNode(context), "torn"),
  "flip-bit": (context) => flipBit(context, anyNode(context)),
  isolate: (context) => isolate(context, anyNode(context)),
  "isolate-leader": (context) => isolate(context, context.cluster.leader()),
  "isolate-primary": (context) => isolate(context, somePrimary(context)),
  split: (context) => split(context),
  "partition-leader-in-majority": (context) => partition(context, "majority"),
  "partition-leader-in-minority": (context) => partition(context, "minority"),
  bridge: (context) => bridge(context),
  "cut-pair": (context) => cutPair(context, anyNode(context), anyNode(context)),
  "cut-one-way": (context) => cutOneWay(context, anyNode(context), anyNode(context)),
  "cut-from-leader": (context) => cutPair(context, somePrimary(context), context.cluster.leader()),
  "split-brain-probe": (context) => splitBrainProbe(context),
  "cut-from-backups": (context) => cutFromBackups(context),
  "swizzle-clog": (context) => swizzleClog(context),
  slow: (context) =>
    degrade(context, { delayMs: 20 + context.random.float() * 400, dropChance: 0 }),
  lossy: (context) =>
    degrade(context, { delayMs: 5, dropChance: 0.05 + context.random.float() * 0.4 }),
  "jump-wall-clock": (context) => jumpWall(context),
  "cut-clients": (context) => cutClients(context),
  "old-maps": (context) => oldMaps(context),
  "hand-over": (context) => handOver(context),
  "hand-over-and-pause": (context) => soonAfterHandOver(context, (node) => pause(context, node)),
  "hand-over-and-cut": (context) => soonAfterHandOver(context, (node) => isolate(context, node)),
  "hand-over-and-kill": (context) => soonAfterHandOver(context, (node) => kill(context, [node])),
  "pause-in-hand-over-begun": (context) => pauseInPhase(context, "begun"),
  "pause-in-hand-over-draining": (context) => pauseInPhase(context, "draining"),
  "pause-in-hand-over-released": (context) => pauseInPhase(context, "released"),
  "pause-in-hand-over-transferred": (context) => pauseInPhase(context, "transferred"),
  "move-shard": (context) => moveShard(context),
  "split-shard": (context) => splitShard(context),
  "merge-shards": (context) => mergeShards(context),
  "merge-storm": (context) => mergeStorm(context),
  "drain-node": (context) => drainNode(context, anyNode(context)),
  "remove-node": (context) => removeNode(context, anyNode(context)),
  "reshard-storm": (context) => reshardStorm(context),
  "change-voters": (context) => changeVoters(context),
  "hot-key": (context) => hotKey(context),
  "memory-pressure": (context) => memoryPressure(context),
  "flip-policies": (context) => flipPolicies(context),
  "crash-after-pause": (context) => crashAfter(context, stalls.pause),
  "crash-after-cut": (context) => crashAfter(context, stalls.cut),
  "crash-after-one-way-cut": (context) => crashAfter(context, stalls.oneWayCut),
  "crash-after-packet-loss": (context) => crashAfter(context, stalls.packetLoss),
  "crash-after-rack-pause": (context) => crashAfter(context, stalls.rackPause),
  "power-off": (context) => cutPower(context, [anyNode(context)]),
  "power-off-all": (context) => cutPower(context, [...context.cluster.nodes.values()]),
  "full-journal": (context) => breakJournal(somePrimary(context), "full"),
  "failing-journal": (context) => breakJournal(anyNode(context), "failing"),
  "hang-journal": (context) => hangJournal(context, anyNode(context)),
  "rot-journal": (context) => rotJournal(context, anyNode(context)),
  "change-journal-mode": (context) => changeJournalMode(context),
  "cut-region": (context) => cutRegion(context),
  "cut-region-one-way": (context) => cutRegionOneWay(context),
  "slow-region": (context) => slowRegion(context),
  "kill-region": (context) => killRegion(context),
  "lose-region": (context) => loseRegion(context),
  "cut-between-regions": (context) => cutBetweenRegions(context),
  "region-returns-apart": (context) => returnApart(context),
  "lead-from-region": (context) => leadFromRegion(context),
} as const satisfies Record<string, Fault>;

export type FaultName = keyof typeof faults;

export const allFaultNames = Object.keys(faults) as FaultName[];

/** Faults that need a cluster of several regions. */
export const regionFaultNames = allFaultNames.filter((name) => name.includes("region"));

/** Faults that need a durable namespace. */
export const journalFaultNames = allFaultNames.filter((name) => /power-off|journal/.test(name));

/** Operators' mistakes at a restart. */
export const mistakeNames = allFaultNames.filter((name) => name.startsWith("mistake-"));

/** A stall of a backup, followed by a failure of its primary. */
export const grayFaultNames = allFaultNames.filter((name) => name.startsWith("crash-after-"));

const specialNames = [...regionFaultNames, ...journalFaultNames, ...grayFaultNames];

/** The single faults of every cluster. */
export const faultNames = allFaultNames.filter((name) => !specialNames.includes(name));
