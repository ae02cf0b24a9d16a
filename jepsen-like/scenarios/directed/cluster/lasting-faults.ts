// Scenarios in which a node or disk stays bad under steady requests (PROTOCOL §21). The cluster
// must become available again without the fault being healed.

import { utf8 } from "../../../../src/base/bytes.js";
import type { DataRequest } from "../../../../src/model/data-request.js";
import { memberText, type SlotRange } from "../../../../src/model/shard-map.js";
import { checkAvailability, type TimedRequest } from "../../../invariants/lasting-fault.js";
import type { SimNode } from "../../../world/sim/sim-node.js";
import type { Directed } from "../directed.js";
import {
  aboutShard,
  getRequest,
  isInSync,
  rolesOfShard,
  setRequest,
  statusText,
  waitFor,
} from "../fixture/parts.js";
import type { Stage } from "../fixture/stage.js";
import { beginPut, jobs, knobsWith, prepare } from "../persistence/durable-parts.js";

const intervalMs = 200;
const timeoutMs = 2000;
const lowCapacity = 1024 ** 2;

export type RequestKinds = Readonly<Record<string, (key: string, slots: SlotRange) => DataRequest>>;

const requestKinds: RequestKinds = {
  reads: (key) => getRequest(key, "linearizable", "default"),
  sets: (key) => setRequest(key, "page", { namespace: "default" }),
  deletes: (key) => ({ kind: "delete", namespace: "default", key: utf8(key) }),
  jobs: (key) => setRequest(key, "job", { namespace: jobs, writeConcern: "insync" }),
};

/** Sends every kind of request to every shard at a fixed rate, without retries. */
export function sendSteadily(
  stage: Stage,
  via: readonly SimNode[],
  forMs: number,
  kinds = requestKinds,
): TimedRequest[] {
  const { listener, control, random } = stage.cluster;
  const requests: TimedRequest[] = [];
  let sent = 0;
  for (const from = stage.now; stage.now < from + forMs; stage.runFor(intervalMs)) {
    const sentAt = stage.now - from;
    for (const { id: shard, slots } of control.newest.shards) {
      for (const [name, requestOf] of Object.entries(kinds)) {
        // Each kind has its own key, since a read waits for a pending delete of its key.
        const key = stage.keyIn(shard, name);
        const request = { kind: "data", request: requestOf(key, slots), epoch: 0 } as const;
        sent++;
        listener.ask(random.pick([...via]).id, request, timeoutMs, (attempt) => {
          const error = attempt.kind === "reply" ? undefined : statusText(attempt);
          const tookMs = stage.now - from - sentAt;
          requests.push({ kind: `${name} in shard ${shard}`, sentAt, tookMs, error });
        });
      }
    }
  }
  stage.until("the last responses", () => requests.length === sent);
  return requests;
}

function hangDisk(stage: Stage, { disk }: SimNode, forMs: number): void {
  disk.hang(forMs);
  disk.journal.hangsUntil = stage.now + forMs;
}

function repairDisk({ disk }: SimNode): void {
  disk.journal.capacity = Number.POSITIVE_INFINITY;
  disk.journal.fault = undefined;
}

type Fault = {
  readonly name: string;
  readonly boundMs?: number;
  readonly inject: (stage: Stage, node: SimNode, forMs: number) => unknown;
};

const faults: readonly Fault[] = [
  { name: "crash", inject: (stage, node) => stage.kill(node) },
  { name: "pause", inject: (stage, node) => stage.pause(node) },
  { name: "partition", inject: (stage, node) => stage.cut([node], stage.others(node)) },
  { name: "low-disk", inject: (_, { disk }) => (disk.journal.capacity = lowCapacity) },
  { name: "full-disk", inject: (_, { disk }) => (disk.journal.fault = "full") },
  { name: "failing-disk", inject: (_, { disk }) => (disk.journal.fault = "failing") },
  // A sync that delays no reply counts as hung only after ten seconds.
  { name: "hung-disk", boundMs: 15_000, inject: hangDisk },
];

/** The seed chooses the node and the journal mode. With three copies, no node is spare. */
function lasting({ name, boundMs = 5000, inject }: Fault, copies: number): Directed {
  return {
    name: `lasting-${name}-with-${copies}-copies`,
    rule: "§21 requests succeed again, and replicas are rebuilt, while one node or disk stays bad",
    knobs: { ...knobsWith(copies), shards: 3 },
    script(stage) {
      const { random, control } = stage.cluster;
      const written = prepare(stage, { journal: random.pick(["written", "synced"] as const) });
      const node = random.pick(stage.others());
      const healthy = stage.others(node);
      // Longer than the longest interval at which a failed journal is retried.
      const forMs = boundMs + 9000;
      inject(stage, node, forMs + timeoutMs);
      checkAvailability(sendSteadily(stage, healthy, forMs), boundMs);
      for (const { id, inSync } of control.newest.shards) {
        const isRebuilt = healthy.every((one) => isInSync(stage, id, one));
        stage.demand(
          isRebuilt,
          "availability",
          `shard ${id} is in sync on ${inSync.map(memberText)}`,
        );
      }
      repairDisk(node);
      stage.kill(node);
      written.check();
    },
  };
}

/** A failover could not be committed, or would lead to another hung disk. */
function stall(name: string, nodes: number, choose: (stage: Stage) => SimNode[]): Directed {
  return {
    name: `storage-stalls-${name}`,
    rule: "§21 a node keeps its lease unless a quorum and a successor have working disks",
    knobs: { ...knobsWith(2), nodes, voters: nodes },
    script(stage) {
      for (const journal of ["written", "synced"] as const) {
        if (journal === "written") prepare(stage);
        else stage.changeSettings({ journal });
        stage.runFor(1500);
        const forMs = journal === "written" ? 14_000 : 5000;
        for (const node of choose(stage)) hangDisk(stage, node, forMs);
        const requests = sendSteadily(stage, stage.others(), forMs);
        // Under `synced`, a delete waits for the earlier jobs of its shard.
        const needsNoDisk = ({ kind }: TimedRequest): boolean =>
          journal === "written" || /^(reads|sets)/.test(kind);
        checkAvailability(requests.filter(needsNoDisk), 0);
      }
    },
  };
}

const backupOf = (stage: Stage): SimNode => rolesOfShard(stage, 0).backups[0];

const besideLastReplica: Directed = {
  name: "disk-hangs-beside-a-last-replica",
  rule: "§21 a shard without a successor delays the failover of others only while it is served",
  knobs: { ...knobsWith(2), shards: 9 },
  script(stage) {
    prepare(stage, { journal: "synced" });
    // Balancing primaries would change the shard map during the hang.
    stage.runFor(5000);
    const last = stage.shardOffLeader().id;
    const node = stage.primary(last);
    const other = stage.shardWhere(({ id, primary }) => id !== last && primary?.node === node.id);
    const rule = stage.drop({ from: node, replication: aboutShard(last) }, "strip");
    stage.set(stage.keyIn(last));
    stage.until("a last replica", () => stage.shard(last).inSync.length === 1);
    node.disk.journal.hangsUntil = stage.now + 14_000;
    beginPut(stage, node, stage.keyIn(other.id), "stuck");
    stage.runFor(5000);
    stage.demand(stage.serves(node, last), "availability", "the last replica has stopped serving");
    node.disk.hang(9000);
    rule.discard();
    // The node cannot write this entry, and so applies none after it.
    stage.changeSettings({ returnWaitMs: 60_000 });
    stage.eventually("a failover", () => stage.primary(other.id) !== node, 6000);
  },
};

const staysOut: Directed = {
  name: "low-disk-rejoins-only-with-room",
  rule: "§21 a backup stays out of the in-sync set until its disk has room, also after a restart",
  knobs: knobsWith(3),
  script(stage) {
    const written = prepare(stage);
    const node = backupOf(stage);
    const isMember = (): boolean => isInSync(stage, 0, node);
    node.disk.journal.capacity = lowCapacity;
    written.put("noticed");
    stage.eventually("its removal, without further writes", () => !isMember(), 2000);
    stage.demand(!waitFor(stage, isMember, 4000), "availability", "it has rejoined");
    stage.kill(node);
    node.boot();
    stage.demand(!waitFor(stage, isMember, 6000), "availability", "its restart has rejoined");
    repairDisk(node);
    stage.eventually("its return", isMember);
  },
};

const avoided: Directed = {
  name: "low-disk-gets-no-moves",
  rule: "§21 a move to a bad disk is cancelled, and a drain chooses another node",
  knobs: { ...knobsWith(2), nodes: 4 },
  script(stage) {
    prepare(stage);
    const { control } = stage.cluster;
    const isIdle = (): boolean => control.newest.inProgress.size === 0;
    const backup = backupOf(stage);
    const low = stage.cluster.random.pick(stage.others(stage.primary(0), backup));
    low.disk.journal.capacity = lowCapacity;
    stage.move(0, low);
    stage.until("the move", () => !isIdle());
    stage.eventually("the end of the move", isIdle, 5000);
    stage.drain(backup);
    stage.eventually("the drain", () => isIdle() && !isInSync(stage, 0, backup), 5000);
    const { driver, process } = stage.running(low);
    const problem = process.observe(() => driver.disk.problem);
    stage.demand(problem !== undefined, "health", "a low disk without replicas is not reported");
    repairDisk(low);
    stage.setNodeState(backup, "ACTIVE");
  },
};

export const lastingFaultScenarios: readonly Directed[] = [
  ...faults.map((fault) => lasting(fault, 2)),
  ...faults.filter(({ name }) => name.endsWith("disk")).map((fault) => lasting(fault, 3)),
  stall("everywhere", 3, (stage) => stage.others()),
  stall("on-a-quorum", 3, (stage) => stage.others(backupOf(stage))),
  stall("on-both-replicas", 5, (stage) => [stage.primary(0), backupOf(stage)]),
  besideLastReplica,
  staysOut,
  avoided,
];
