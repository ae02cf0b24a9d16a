// A cluster of any size around one real leader: its nodes hold leases and send heartbeats, every
// shard has a primary and a backup, and there are no faults.

import { deltaUpdate, type Topology } from "../../../src/api/grpc/topology-messages.js";
import { type Instant, instant } from "../../../src/base/time.js";
import { applyCommand, initialControlState } from "../../../src/core/control/commands/apply.js";
import type { Command, CommandResult } from "../../../src/core/control/commands/command.js";
import { Coordinator } from "../../../src/core/control/leader/coordinator.js";
import { LeaseHolder } from "../../../src/core/control/lease/holder.js";
import { decodeLeaseMessage, encodeLeaseMessage } from "../../../src/core/control/lease/message.js";
import type { ControlState } from "../../../src/core/control/state/control-state.js";
import { memberOf } from "../../../src/core/control/state/registry.js";
import { shardMapOf } from "../../../src/core/control/state/shard-map-view.js";
import { stateHash } from "../../../src/core/control/state/state-hash.js";
import { cache } from "../../../src/gen/messages.js";
import { supportedVersions } from "../../../src/model/cluster-version.js";
import {
  clusterId,
  type Epoch,
  type LogIndex,
  type NodeId,
  nodeId,
  storeId,
  type Term,
} from "../../../src/model/ids.js";
import { settingsForLease } from "../../../src/model/settings.js";
import {
  expectationOf,
  type Member,
  type Shard,
  withFollowers,
} from "../../../src/model/shard-map.js";

const tickMs = 25;
const leaseMs = 1000;
const regionName = (at: number): string => `region-${at}`;

type Node = { readonly member: Member; readonly holder: LeaseHolder; readonly led: Shard[] };

export type ClusterSize = {
  readonly nodes: number;
  readonly shards: number;
  /** With several, the first is the home of all primaries, and the others have read replicas. */
  readonly regions: number;
};

export class LargeCluster {
  readonly #coordinator: Coordinator;
  readonly #nodes = new Map<NodeId, Node>();
  #state: ControlState = initialControlState;
  #now: Instant = instant(10_000);
  /** Microseconds of CPU time that the leader took. */
  #leaderCpuUs = 0;

  constructor({ nodes, shards, regions }: ClusterSize) {
    const settings = { ...settingsForLease(leaseMs), home: regions > 1 ? regionName(0) : "" };
    this.#apply({ kind: "bootstrap", clusterId: clusterId("c"), settings, shardCount: shards });
    this.#state = { ...this.#state, clusterVersion: supportedVersions.newest };
    for (let at = 0; at < nodes; at++) this.#register(nodeId(`n${at}`), regionName(at % regions));
    this.#placeReplicas(regions);
    this.#coordinator = new Coordinator({ expectedNodes: nodes });
    this.#coordinator.onApplied(this.#state, this.#now);
    this.#coordinator.becomeLeader(1 as Term, this.#now);
  }

  /** Advances time. Returns the milliseconds of CPU time that the leader took. */
  run(milliseconds: number): number {
    const [end, before] = [this.#now + milliseconds, this.#leaderCpuUs];
    while (this.#now < end) {
      this.#now = instant(this.#now + tickMs);
      const heartbeats = [...this.#nodes.values()].flatMap((node) => this.#heartbeat(node) ?? []);
      const from = process.cpuUsage();
      const responses = this.#runLeader(heartbeats);
      const { user, system } = process.cpuUsage(from);
      this.#leaderCpuUs += user + system;
      for (const { to, bytes } of responses) this.#receive(to, bytes);
    }
    return (this.#leaderCpuUs - before) / 1000;
  }

  /** One shard changes: a node applies that and notifies one client. */
  change(at: number): { readonly ms: number; readonly bytes: number } {
    const shard = this.#state.shards[(at * 7919) % this.#state.shards.length];
    if (shard?.primary === undefined) throw new Error("unreachable: every shard has a primary");
    const before: Topology = { state: this.#state, map: shardMapOf(this.#state) };
    const hasBackup = shard.inSync.length > 1;
    const inSync = hasBackup ? [shard.primary] : [shard.primary, ...shard.backups];
    const from = performance.now();
    this.#apply({
      kind: "change-in-sync",
      expect: expectationOf(shard),
      by: shard.primary,
      inSync,
    });
    const update = deltaUpdate(before, { state: this.#state, map: shardMapOf(this.#state) });
    const bytes = cache.v1.WatchTopologyResponse.encode(update ?? {}).finish().length;
    return { ms: performance.now() - from, bytes };
  }

  /** The leader's work in one turn, including decoding and encoding. */
  #runLeader(heartbeats: readonly { readonly from: NodeId; readonly bytes: Uint8Array }[]) {
    const responses: { readonly to: NodeId; readonly bytes: Uint8Array }[] = [];
    const drain = (): void => {
      for (;;) {
        const ready = this.#coordinator.ready();
        if (ready === undefined) return;
        for (const { token, command } of ready.proposals) {
          const result = this.#apply(command);
          this.#coordinator.onApplied(this.#state, this.#now);
          this.#coordinator.proposalDone(token, result, this.#now);
        }
        for (const { to, message } of ready.messages) {
          responses.push({ to, bytes: encodeLeaseMessage(message) });
        }
        const index = this.#state.appliedIndex as LogIndex;
        for (const token of ready.readIndex) {
          this.#coordinator.readIndexDone(token, index, this.#now);
        }
      }
    };
    this.#coordinator.tick(this.#now);
    drain();
    for (const { from, bytes } of heartbeats) {
      this.#coordinator.receive(from, decodeLeaseMessage(bytes), this.#now);
      drain();
    }
    return responses;
  }

  #heartbeat({ member, holder, led }: Node) {
    if (!holder.isHeartbeatDue(this.#now)) return undefined;
    const { appliedIndex, mapVersion } = this.#state;
    const reports = led.map(({ id, epoch }) => {
      return { shard: id, epoch, namespacesVersion: appliedIndex };
    });
    const health = { released: [], leaving: false, lagging: false };
    const content = { appliedIndex, stateHash: stateHash(this.#state), mapVersion, reports };
    const heartbeat = holder.nextHeartbeat({
      now: this.#now,
      wall: this.#now,
      lagMs: 0,
      content: { ...content, ...health },
    });
    return { from: member.node, bytes: encodeLeaseMessage(heartbeat) };
  }

  #receive(to: NodeId, bytes: Uint8Array): void {
    const message = decodeLeaseMessage(bytes);
    if (message.kind !== "confirmation") return;
    this.#nodes.get(to)?.holder.confirm(message, this.#now, this.#now);
  }

  #register(node: NodeId, region: string): void {
    this.#apply({
      kind: "register",
      node,
      storeId: storeId(`store-${node}`),
      bootId: `boot-${node}`,
      address: `${node}:7401`,
      httpAddress: "",
      region,
      zone: node,
      memoryBytes: 2 ** 30,
    });
  }

  /** Places all replicas directly, as if one log entry had installed every shard. */
  #placeReplicas(regions: number): void {
    const epoch = this.#state.appliedIndex as Epoch;
    const nodes = [...this.#state.nodes.values()];
    const members = nodes.map(memberOf);
    const byRegion = Array.from({ length: regions }, (_, region) =>
      nodes.filter((node) => node.region === regionName(region)).map(memberOf),
    );
    const memberAt = (region: number, at: number): Member => {
      const regionNodes = byRegion[region] ?? [];
      const member = regionNodes[at % regionNodes.length];
      if (member === undefined) throw new Error("a region needs nodes");
      return member;
    };
    const shards = this.#state.shards.map((shard, at): Shard => {
      const [primary, backup] = [memberAt(0, at), memberAt(0, at + 1)];
      const followers = byRegion.slice(1).map((_, region) => memberAt(region + 1, at));
      const copies = { primary, backups: [backup], inSync: [primary, backup] };
      return withFollowers({ ...shard, epoch, ...copies }, followers);
    });
    this.#state = { ...this.#state, shards };
    for (const member of members) {
      const holder = new LeaseHolder({ self: member, settings: this.#state.settings });
      const primaryShards = shards.filter(({ primary }) => primary?.node === member.node);
      this.#nodes.set(member.node, { member, holder, led: primaryShards });
    }
  }

  #apply(command: Command): CommandResult {
    const index = this.#state.appliedIndex + 1;
    const logged = { requestId: undefined, basisIndex: index - 1, at: 0, command };
    const { state, result } = applyCommand(this.#state, index, logged);
    if (!result.ok) throw new Error(result.message);
    this.#state = state;
    return result;
  }
}
