// A fake cluster of in-process gRPC servers backed by one Map. Tests can change its shard map, and
// make nodes stop, hang or reject requests.

import { cache } from "../../src/gen/messages.js";
import { defaultNamespaceConfig, type NamespaceConfig } from "../../src/model/namespace-config.js";
import { configFromApi } from "../../src/model/namespace-schema.js";
import { slotCount, slotOf } from "../../src/model/slot.js";
import { FakeNode } from "./fake-node.js";

/** An item of the fake store. */
export type FakeItem = {
  readonly value: Uint8Array;
  readonly version: number;
  readonly ttlMs: number | undefined;
  readonly tags: readonly string[];
};

/** A namespace of the fake control plane. */
export type FakeNamespace = {
  name: string;
  configVersion: number;
  generation: number;
  config: NamespaceConfig;
};

/** The parts that all nodes of a fake cluster share. */
export class FakeCluster implements AsyncDisposable {
  readonly clusterId = "f".repeat(32);
  readonly nodes: FakeNode[] = [];
  readonly items = new Map<string, FakeItem>();
  /** The deduplication table: first outcomes by "client/sequence". */
  readonly outcomes = new Map<string, number>();
  readonly namespaces = new Map<string, FakeNamespace>();
  /** Keys being loaded: other loaders are refused or kept waiting. */
  readonly loading = new Set<string>();
  /** Tags whose invalidations on a request stream get no response. */
  readonly stalledTags = new Set<string>();
  readonly history: cache.v1.HistoryRow.$Properties[] = [];
  readonly losses: cache.v1.Loss.$Properties[] = [];
  /** The settings that operators have changed, by name. */
  readonly settings: Record<string, string> = {};
  readonly operations: cache.v1.Operation.$Properties[] = [];
  /** Admin request ids and the index of their change. */
  readonly changes = new Map<string, number>();
  shards: cache.v1.ShardRecord.$Properties[] = [];
  /** Undefined when the quorum is lost: no shard serves, and responses are unconfirmed. */
  leader: string | undefined = "n1";
  /** Whether the desired state is reached. No-op requests are then rejected, as on real nodes. */
  isConverged = false;
  /** Nodes that left permanently. */
  readonly removed = new Set<string>();
  /** Nodes that the leader cannot reach. */
  readonly fenced = new Set<string>();
  /** The cluster version that nodes report. */
  version: Partial<cache.v1.GetStatusResponse.$Properties> = {};
  readonly voters = new Set(["n1", "n2", "n3"]);
  raftPeers: NonNullable<cache.v1.RaftStatusResponse.$Properties["peers"]> = [];
  mapVersion = 100;
  index = 100;
  sequence = 1;
  /** Whether a node that is not the owner forwards, or answers WRONG_OWNER. */
  forwarding = true;
  /** Whether every shard has applied the committed settings. */
  isEffective = true;
  /** If not, the leader accepts a voter change, which then stays pending. */
  commitsVoterChanges = true;
  /** If not, operations start, but queries for their progress fail. */
  reportsProgress = true;

  /** Starts `nodes` servers on loopback and spreads `shards` shards over them. */
  static async start(options: { nodes?: number; shards?: number } = {}): Promise<FakeCluster> {
    const cluster = new FakeCluster();
    const { nodes = 3, shards = 6 } = options;
    for (let n = 1; n <= nodes; n++) {
      const node = new FakeNode(`n${n}`, cluster);
      await node.start();
      cluster.nodes.push(node);
    }
    cluster.shards = Array.from({ length: shards }, (_, id) => cluster.#shard(id, shards));
    cluster.namespaces.set("default", {
      name: "default",
      configVersion: 3,
      generation: 1,
      config: defaultNamespaceConfig,
    });
    return cluster;
  }

  get endpoints(): string[] {
    return this.nodes.map((node) => node.address);
  }

  node(id: string): FakeNode {
    const match = this.nodes.find((node) => node.id === id);
    if (match === undefined) throw new Error(`no fake node ${id}`);
    return match;
  }

  shardOf(key: Uint8Array): cache.v1.ShardRecord.$Properties {
    const slot = slotOf(key);
    const match = this.shards.find(
      ({ slots }) => slot >= (slots?.lo ?? 0) && slot <= (slots?.hi ?? 0),
    );
    if (match === undefined) throw new Error(`no shard for slot ${slot}`);
    return match;
  }

  /** Makes another node the primary of all shards of `from`, at new epochs. */
  failOver(from: string, to: string, push = true): void {
    this.mapVersion = ++this.index;
    const changed = this.shards.filter((shard) => shard.primary?.node === from);
    for (const shard of changed) {
      shard.epoch = this.mapVersion;
      shard.configVersion = this.mapVersion;
      shard.primary = { node: to, incarnation: 1 };
      shard.inSync = [{ node: to, incarnation: 1 }];
      shard.primaryAddress = this.node(to).address;
      shard.takeover = cache.v1.ShardRecord.Takeover.FENCED;
    }
    const shards = changed.map((shard) => shard.id ?? 0);
    const reason = `${from} is gone`;
    const time = 1_700_000_000_000;
    this.history.push({ index: this.index, time, kind: "failover", shards, from, to, reason });
    if (push) for (const node of this.nodes) node.push(changed);
  }

  /** Searches for keys whose primary is `node`. */
  keysOn(node: string, count: number): string[] {
    const keys: string[] = [];
    for (let n = 0; keys.length < count; n++) {
      if (this.shardOf(Buffer.from(`k${n}`)).primary?.node === node) keys.push(`k${n}`);
    }
    return keys;
  }

  /** Applies an admin change once per request id; returns its index. */
  applyChange(requestId: string, apply: (index: number) => void): number {
    const existing = this.changes.get(requestId);
    if (existing !== undefined) return existing;
    this.index++;
    apply(this.index);
    this.changes.set(requestId, this.index);
    return this.index;
  }

  configOf(fields: Record<string, string>, base: NamespaceConfig): NamespaceConfig {
    const parsed = configFromApi(fields, base);
    if (!parsed.ok) throw new Error(parsed.problems.join("; "));
    return parsed.config;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.stop()));
  }

  #shard(id: number, count: number): cache.v1.ShardRecord.$Properties {
    const primary = this.nodes[id % this.nodes.length];
    const backup = this.nodes[(id + 1) % this.nodes.length];
    if (primary === undefined || backup === undefined) throw new Error("no nodes");
    const member = (node: FakeNode) => ({ node: node.id, incarnation: 1 });
    return {
      id,
      slots: {
        lo: Math.floor((id * slotCount) / count),
        hi: Math.floor(((id + 1) * slotCount) / count) - 1,
      },
      epoch: 10 + id,
      configVersion: 10 + id,
      primary: member(primary),
      backups: [member(backup)],
      joining: [],
      inSync: [member(primary), member(backup)],
      takeover: cache.v1.ShardRecord.Takeover.CLEAN,
      primaryAddress: primary.address,
    };
  }
}
