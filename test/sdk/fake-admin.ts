// The admin API of a fake node: status, shards, namespaces, history and losses of the fake cluster.

import { cache } from "../../src/gen/messages.js";
import { defaultNamespaceConfig } from "../../src/model/namespace-config.js";
import { configToMessage } from "../../src/model/namespace-schema.js";
import type { FakeCluster, FakeNamespace } from "./fake-cluster.js";
import { type FakeNode, Refusal } from "./fake-node.js";

/** Handlers of AdminService. */
export class FakeAdmin {
  readonly #node: FakeNode;
  readonly #cluster: FakeCluster;
  readonly handlers;

  constructor(node: FakeNode, cluster: FakeCluster) {
    this.#node = node;
    this.#cluster = cluster;
    /** Wraps a control state read, adding `asOf` to its reply. */
    const withAsOf = <Request, Reply>(handler: (request: Request) => Reply) => {
      return (request: Request) => ({ ...handler(request), asOf: this.#asOf() });
    };
    this.handlers = {
      getStatus: () => this.#status(),
      listNodes: withAsOf(() => ({ nodes: this.#nodes() })),
      listShards: withAsOf((request: cache.v1.ListShardsRequest) => ({
        shards: this.#cluster.shards
          .filter((shard) => request.ids.length === 0 || request.ids.includes(shard.id ?? 0))
          .map((record) => ({ record, state: "serving" })),
      })),
      failoverShard: (request: cache.v1.FailoverShardRequest) => this.#failover(request),
      moveShard: (request: cache.v1.MoveShardRequest) => {
        const { shard, to, requestId } = request;
        const { isConverged, shards } = this.#cluster;
        if (isConverged && shards[shard]?.primary?.node === to) {
          throw new Refusal("CONFLICT", `${to} has a copy of shard ${shard} already`);
        }
        return this.#startOperation(requestId, { kind: "move", ...request, node: "" }, { shard });
      },
      splitShard: ({ requestId, reason, shard, at }: cache.v1.SplitShardRequest) => {
        const operation = { kind: "split", reason, to: "", node: "" };
        return this.#startOperation(requestId, operation, { shard, at: at ?? 8192, into: 4 });
      },
      mergeShards: ({ requestId, reason, shard, other }: cache.v1.MergeShardsRequest) => {
        const operation = { kind: "merge", reason, to: "", node: "" };
        return this.#startOperation(requestId, operation, { shard, other, renumbered: 3 });
      },
      setNodeState: (request: cache.v1.SetNodeStateRequest) =>
        this.#startOperation(request.requestId, { kind: "drain", to: "", ...request }),
      planRebalance: withAsOf(() => ({
        moves: this.#cluster.isConverged
          ? []
          : [{ shard: 1, from: "n1", to: "n3", what: "copy", items: 7, bytes: 2048 }],
        nodes: [{ node: "n3", copiesBefore: 1, copiesAfter: 2 }],
      })),
      rebalance: (request: cache.v1.RebalanceRequest) => {
        if (this.#cluster.isConverged)
          throw new Refusal("CONFLICT", "the cluster is balanced: nothing to move");
        return this.#startOperation(request.requestId, {
          kind: "rebalance",
          to: "",
          node: "",
          ...request,
        });
      },
      listOperations: withAsOf(({ ids }: cache.v1.ListOperationsRequest) => {
        if (ids.length === 0) return { operations: this.#cluster.operations };
        if (!this.#cluster.reportsProgress) throw new Refusal("NO_LEADER", "no quorum");
        return { operations: this.#cluster.operations.filter(({ id }) => ids.includes(id ?? 0)) };
      }),
      cancelOperation: ({ id, requestId }: cache.v1.CancelOperationRequest) => {
        const index = this.#cluster.applyChange(requestId, (endedAt) => {
          const record = this.#cluster.operations.find((one) => one.id === id);
          if (record === undefined) throw new Refusal("NOT_FOUND", `no operation ${id}`);
          if (this.#cluster.isConverged && record.endedAt)
            throw new Refusal("CONFLICT", `operation ${id} has ended`);
          Object.assign(record, { phase: "aborted", outcome: "asked", endedAt });
        });
        return { index, id };
      },
      listNamespaces: withAsOf(() => ({
        namespaces: [...this.#cluster.namespaces.values()].map(namespaceMessage),
      })),
      getNamespace: withAsOf(({ name }: cache.v1.GetNamespaceRequest) =>
        namespaceMessage(this.#namespace(name)),
      ),
      getNamespaceStats: withAsOf(() => ({ stats: [] })),
      createNamespace: (request: cache.v1.CreateNamespaceRequest) => this.#create(request),
      setNamespace: (request: cache.v1.SetNamespaceRequest) => this.#set(request),
      flushNamespace: (request: cache.v1.FlushNamespaceRequest) => this.#flush(request),
      deleteNamespace: (request: cache.v1.DeleteNamespaceRequest) => this.#delete(request),
      waitEffective: ({ version }: cache.v1.WaitEffectiveRequest) => ({
        effectiveVersion: this.#cluster.isEffective ? version : version - 1,
      }),
      listHistory: withAsOf(({ limit }: cache.v1.ListHistoryRequest) => ({
        rows: this.#cluster.history.slice(limit === 0 ? 0 : -limit),
      })),
      listRegions: withAsOf(() => ({
        settings: { home: this.#cluster.settings["home"] ?? "", survive: "zone" },
        regions: ["eu", "us"].map((name, at) => {
          const { id, alive } = this.#cluster.node(`n${at + 1}`);
          return { name, nodes: [id], answering: alive ? [id] : [] };
        }),
      })),
      // Like a node of that version, the fake ignores accept_loss.
      getCluster: withAsOf(() => ({ version: 10 })),
      setCluster: ({ settings, requestId }: cache.v1.SetClusterRequest) => {
        const index = this.#cluster.applyChange(requestId, () => {
          Object.assign(this.#cluster.settings, settings);
        });
        return { index };
      },
      listLosses: withAsOf(() => ({ losses: this.#cluster.losses })),
      raftStatus: () => this.#raft(),
      changeVoters: (request: cache.v1.ChangeVotersRequest) => this.#changeVoters(request),
    };
  }

  #status() {
    const { clusterId, leader, mapVersion, index } = this.#cluster;
    return {
      clusterId,
      ...(leader === undefined ? {} : { leader }),
      term: 4,
      mapVersion,
      appliedIndex: index,
      nodes: this.#nodes(),
      shards: this.#shardCounts(),
      answeredBy: this.#node.id,
      copies: 2,
      asOf: this.#asOf(),
      ...this.#cluster.version,
    };
  }

  #asOf(): cache.v1.AsOf.$Properties {
    const hasLeader = this.#cluster.leader !== undefined;
    return { node: this.#node.id, confirmed: hasLeader, leaderlessMs: hasLeader ? 0 : 180_000 };
  }

  #shardCounts(): cache.v1.ShardCounts.$Properties {
    const { shards, leader } = this.#cluster;
    const total = shards.length;
    if (leader !== undefined) return { total, serving: total, underReplicated: 0 };
    const isAlive = (id: string | null | undefined) => this.#cluster.node(id ?? "").alive;
    const ids = shards.map(({ id }) => id ?? 0);
    const shortOfCopies = ids.filter((id) =>
      shards[id]?.inSync?.some(({ node }) => !isAlive(node)),
    );
    const underReplicated = shortOfCopies.length;
    return { total, serving: 0, underReplicated, unserved: ids, shortOfCopies };
  }

  /** Returns the nodes in reverse order, since the client must not rely on the order. */
  #nodes(): cache.v1.NodeStatus.$Properties[] {
    const { nodes, shards, leader, removed, fenced } = this.#cluster;
    const { State } = cache.v1.NodeAddress;
    const { RaftRole } = cache.v1.NodeStatus;
    return [...nodes].reverse().map((node) => ({
      id: node.id,
      address: node.address,
      httpAddress: "",
      ...(node.alive && !node.hung ? { pid: 1000 + nodes.indexOf(node) } : {}),
      region: "here",
      zone: "a",
      state: removed.has(node.id) ? State.GONE : fenced.has(node.id) ? State.FENCED : State.ACTIVE,
      incarnation: 1,
      raftRole: node.id === leader ? RaftRole.LEADER : RaftRole.FOLLOWER,
      primaries: shards.filter((shard) => shard.primary?.node === node.id).length,
      backups: 2,
      memoryBytes: 2 ** 30,
      ...(leader === undefined && node.alive ? { serving: 0 } : {}),
    }));
  }

  #failover(request: cache.v1.FailoverShardRequest) {
    const shard = this.#cluster.shards[request.shard];
    if (shard === undefined) throw new Refusal("NOT_FOUND", `no shard ${request.shard}`);
    if (request.to !== "" && request.to === shard.primary?.node) {
      throw new Refusal("CONFLICT", `${request.to} has no in-sync copy to take over`);
    }
    const index = this.#cluster.applyChange(request.requestId, (at) => {
      const to = request.to === "" ? (shard.backups?.[0]?.node ?? "") : request.to;
      shard.primary = { node: to, incarnation: 1 };
      shard.epoch = at;
      shard.configVersion = at;
    });
    return { index, conflicts: [], id: index };
  }

  /** Starts an operation that completes immediately. */
  #startOperation(
    requestId: string,
    { kind, to, node, reason }: { kind: string; to: string; node: string; reason: string },
    overrides: Partial<cache.v1.Operation.$Properties> = {},
  ) {
    const { operations } = this.#cluster;
    const index = this.#cluster.applyChange(requestId, (endedAt) => {
      const id = operations.length + 1;
      const progress = { moves: 1, movesTotal: 1 };
      const target = to === "" ? null : { node: to, incarnation: 1 };
      const head = { id, kind, phase: "done", step: "done", endedAt, progress, reason };
      operations.push({ ...head, to: target, node, ...overrides });
    });
    return { index, id: operations.length };
  }

  #create(request: cache.v1.CreateNamespaceRequest) {
    const { namespaces } = this.#cluster;
    const isRepeat = this.#cluster.changes.has(request.requestId);
    if (namespaces.has(request.name) && !isRepeat) {
      throw new Refusal("NAMESPACE_EXISTS", `namespace ${request.name} exists`);
    }
    const config = this.#cluster.configOf(request.config, defaultNamespaceConfig);
    if (request.dryRun) return { index: this.#cluster.index };
    const index = this.#cluster.applyChange(request.requestId, (configVersion) => {
      namespaces.set(request.name, { name: request.name, configVersion, generation: 1, config });
    });
    return { index };
  }

  #set(request: cache.v1.SetNamespaceRequest) {
    const record = this.#namespace(request.name);
    const config = this.#cluster.configOf(request.config, record.config);
    if (request.dryRun) return { index: this.#cluster.index };
    const index = this.#cluster.applyChange(request.requestId, (configVersion) => {
      Object.assign(record, { config, configVersion });
    });
    return { index };
  }

  #flush(request: cache.v1.FlushNamespaceRequest) {
    const record = this.#namespace(request.name);
    const index = this.#cluster.applyChange(request.requestId, (configVersion) => {
      Object.assign(record, { generation: record.generation + 1, configVersion });
      for (const name of this.#cluster.items.keys()) {
        if (name.startsWith(`${request.name}/`)) this.#cluster.items.delete(name);
      }
    });
    return { index };
  }

  #delete(request: cache.v1.DeleteNamespaceRequest) {
    this.#namespace(request.name);
    const index = this.#cluster.applyChange(request.requestId, () => {
      this.#cluster.namespaces.delete(request.name);
    });
    return { index };
  }

  #raft(): cache.v1.RaftStatusResponse.$Properties {
    const { RaftRole } = cache.v1.NodeStatus;
    const { leader, index, nodes, voters } = this.#cluster;
    return {
      node: this.#node.id,
      role: this.#node.id === leader ? RaftRole.LEADER : RaftRole.FOLLOWER,
      term: 4,
      ...(leader === undefined ? {} : { leader }),
      commitIndex: index,
      appliedIndex: index,
      lastIndex: index,
      durableIndex: index,
      snapshotIndex: 0,
      voters: [...voters],
      learners: nodes.map(({ id }) => id).filter((id) => !voters.has(id)),
      peers: this.#cluster.raftPeers,
      stateHash: "abcd",
    };
  }

  /** Removing one of the last two voters requires `force`. */
  #changeVoters({ add, remove, force, lead }: cache.v1.ChangeVotersRequest): object {
    if (!this.#cluster.commitsVoterChanges) return {};
    const { voters } = this.#cluster;
    if (lead !== "") {
      this.#cluster.leader = lead;
      return {};
    }
    const isNoOp = add.every((id) => voters.has(id)) && !remove.some((id) => voters.has(id));
    if (isNoOp) throw new Refusal("CONFLICT", "the voters are so");
    const left = [...voters].filter((id) => !remove.includes(id));
    if (!force && left.length + add.length < 2) throw new Refusal("CONFLICT", "no quorum");
    for (const id of remove) voters.delete(id);
    for (const id of add) voters.add(id);
    return {};
  }

  #namespace(name: string): FakeNamespace {
    const record = this.#cluster.namespaces.get(name);
    if (record === undefined) throw new Refusal("UNKNOWN_NAMESPACE", `no namespace ${name}`);
    return record;
  }
}

function namespaceMessage(namespace: FakeNamespace): cache.v1.Namespace.$Properties {
  const { name, configVersion, generation } = namespace;
  const config = configToMessage(namespace.config);
  return { name, configVersion, generation, effectiveVersion: configVersion, config };
}
