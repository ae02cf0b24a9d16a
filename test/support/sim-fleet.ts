// A simulated cluster for measuring costs: complete nodes with Redis listeners, default settings,
// a network without faults, and a count of every frame.

import { setImmediate as nextTurn } from "node:timers/promises";
import { type Clock, sleep } from "../../jepsen-like/protocols/ports.js";
import { isInsync } from "../../jepsen-like/scenarios/workload.js";
import { AsyncRuntime } from "../../jepsen-like/world/sim/async-runtime.js";
import { type ClusterKnobs, SimCluster } from "../../jepsen-like/world/sim/sim-cluster.js";
import type { SimNode } from "../../jepsen-like/world/sim/sim-node.js";
import { SimRedis } from "../../jepsen-like/world/sim/sim-redis.js";
import { after } from "../../src/base/time.js";
import { defaultRaftConfig } from "../../src/core/raft/config.js";
import { supportedVersions } from "../../src/model/cluster-version.js";
import { defaultSettings } from "../../src/model/settings.js";
import { followersOf, type Member, type Shard } from "../../src/model/shard-map.js";
import type { AdminChangeOptions, AdminService } from "../../src/service/admin/admin-service.js";
import { FrameCounts } from "./frame-counts.js";

type AdminCall = (
  admin: AdminService,
  options: AdminChangeOptions,
  done: Parameters<AdminService["change"]>[2],
) => void;

const pollMs = 50;
const waitMsMax = 120_000;

const defaultKnobs: Omit<ClusterKnobs, "nodes" | "shards"> = {
  voters: 3,
  autoVoters: true,
  settings: defaultSettings,
  raftConfig: defaultRaftConfig,
  compaction: { everyEntries: 10_000, everyBytes: 8 * 1024 ** 2, keepEntries: 1000 },
  network: {
    delayMsMin: 0.2,
    delayMsMax: 0.5,
    tailMs: 0,
    tailChance: 0,
    dropChance: 0,
    repeatLeaseChance: 0,
  },
  disk: { syncMsMin: 0.5, syncMsMax: 2, slowSyncMs: 0, slowSyncChance: 0 },
  timerLateMsMax: 1,
  clockSpreadPct: 0,
  defersChecks: true,
};

export class SimFleet implements Disposable {
  readonly cluster: SimCluster;
  readonly redis: SimRedis;
  readonly clock: Clock;
  /** Set while {@link count} runs. */
  counts: FrameCounts | undefined;
  readonly #runtime: AsyncRuntime;

  constructor(chosen: Pick<ClusterKnobs, "nodes" | "shards"> & Partial<ClusterKnobs>) {
    const knobs = { ...defaultKnobs, ...chosen };
    this.cluster = new SimCluster({ seed: 1, knobs, isInsync });
    const { scheduler, network } = this.cluster;
    this.clock = {
      now: () => scheduler.now,
      after: (ms, fire) => {
        const event = scheduler.after(ms, fire);
        return () => scheduler.cancel(event);
      },
    };
    network.intercept = (sent) => {
      this.counts?.addPeerMessage(sent);
      return false;
    };
    this.#runtime = new AsyncRuntime(this.cluster);
    this.redis = new SimRedis(this.cluster, this.#runtime, undefined);
  }

  /** Starts the nodes, and creates these namespaces. */
  async boot(namespaces: readonly string[]): Promise<void> {
    const { cluster } = this;
    cluster.bootAll();
    await this.until("a new cluster", () => {
      return cluster.control.newest.clusterVersion === supportedVersions.newest && this.isSettled();
    });
    for (const name of namespaces) {
      const config = { write_concern: isInsync(name) ? "insync" : "async", max_bytes: "256mb" };
      await this.#admin((admin, ...rest) => admin.createNamespace({ name, config }, ...rest));
    }
  }

  addNode(): SimNode {
    const node = this.cluster.addNode();
    this.redis.listenOn(node);
    return node;
  }

  #admin(call: AdminCall): Promise<void> {
    const leader = this.cluster.leader()?.running;
    if (leader === undefined) throw new Error("the cluster has no leader");
    const changed = new Promise<void>((resolve, reject) => {
      leader.process.run("client", () => {
        const options = { requestId: "", basisIndex: 0, deadline: after(leader.clock.now(), 5000) };
        call(leader.admin, options, (result) => (result.ok ? resolve() : reject(result.error)));
      });
    });
    return this.run(changed);
  }

  /** Advances simulated time until the work has ended. */
  async run<T>(work: Promise<T>): Promise<T> {
    const result = await this.#runtime.run(work, waitMsMax);
    // The simulation itself never yields to the event loop, which has to handle signals.
    await nextTurn();
    return result;
  }

  runFor(ms: number): Promise<void> {
    return this.run(sleep(this.clock, ms));
  }

  async until(what: string, holds: () => boolean): Promise<void> {
    for (let waitedMs = 0; !holds(); waitedMs += pollMs) {
      if (waitedMs >= waitMsMax) {
        const events = this.cluster.trace.last().slice(-20).join("\n");
        throw new Error(`timed out waiting for ${what}; the last events were:\n${events}`);
      }
      await this.runFor(pollMs);
    }
  }

  async count(work: () => Promise<unknown>): Promise<FrameCounts> {
    const counts = new FrameCounts();
    this.counts = counts;
    await work();
    this.counts = undefined;
    return counts;
  }

  /** Whether every shard has a primary that serves it. */
  isServed(): boolean {
    return this.cluster.control.newest.shards.every(({ id }) => {
      return this.cluster.primaryOf(id)?.running?.driver.shard(id)?.mayServe() === true;
    });
  }

  /** Whether all running nodes are active, and all shards have their replicas on such nodes. */
  isReplicated(): boolean {
    const { shards, nodes, settings } = this.cluster.control.newest;
    const regions = new Set([...nodes.values()].map(({ region }) => region));
    const isActive = ({ id, running }: SimNode): boolean => {
      const { state, incarnation } = nodes.get(id) ?? {};
      return !running || (state === "ACTIVE" && incarnation === running.driver.member?.incarnation);
    };
    const isComplete = (shard: Shard): boolean =>
      this.#completeReplicas(shard, shard.inSync) >= settings.copies &&
      this.#completeReplicas(shard, followersOf(shard)) >= regions.size - 1;
    return [...this.cluster.nodes.values()].every(isActive) && shards.every(isComplete);
  }

  /** Whether all shards are served and replicated, and new nodes have their share. */
  isSettled(): boolean {
    const { inProgress, nodes } = this.cluster.control.newest;
    if (inProgress.size > 0 || [...nodes.values()].some((node) => node.isNewcomer)) return false;
    return this.isServed() && this.isReplicated();
  }

  [Symbol.dispose](): void {
    this.#runtime[Symbol.dispose]();
  }

  #completeReplicas({ id }: Shard, members: readonly Member[]): number {
    return members.filter(({ node, incarnation }) => {
      const driver = this.cluster.nodes.get(node)?.running?.driver;
      if (driver?.member?.incarnation !== incarnation) return false;
      return driver.shard(id)?.replica.position().complete === true;
    }).length;
  }
}
