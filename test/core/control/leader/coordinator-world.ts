// A simulated cluster for coordinator tests: one leader, a log that commits instantly, and fake
// nodes that follow the protocol unless a test injects a fault.
import { type Instant, instant } from "../../../../src/base/time.js";
import { applyCommand, initialControlState } from "../../../../src/core/control/commands/apply.js";
import type {
  Command,
  CommandResult,
  SealedReplicas,
} from "../../../../src/core/control/commands/command.js";
import {
  Coordinator,
  type CoordinatorOptions,
  type CoordinatorReady,
} from "../../../../src/core/control/leader/coordinator.js";
import type {
  IndirectProbeQuery,
  LeaseMessage,
} from "../../../../src/core/control/lease/message.js";
import type { ControlState } from "../../../../src/core/control/state/control-state.js";
import { stateHash } from "../../../../src/core/control/state/state-hash.js";
import { supportedVersions } from "../../../../src/model/cluster-version.js";
import {
  clusterId,
  type LogIndex,
  type NodeId,
  nodeId,
  type Term,
} from "../../../../src/model/ids.js";
import { firstSequence } from "../../../../src/model/sequence.js";
import { type Settings, settingsForLease } from "../../../../src/model/settings.js";
import {
  expectationOf,
  hasMember,
  type Member,
  replicasOf,
  type Shard,
} from "../../../../src/model/shard-map.js";
import { FakeNode } from "./coordinator-fake-node.js";

const stepMs = 25;

export type WorldOptions = {
  /** Whether it has the defaults of a new cluster, such as `auto_balance`. */
  readonly isNew?: boolean;
  readonly nodes?: number;
  readonly shards?: number;
  readonly expectedNodes?: number;
  readonly settings?: Partial<Settings>;
  /** Memory of each node. */
  readonly memoryMb?: number;
  /** The regions of n1, n2, …; the first is home. */
  readonly regions?: readonly string[];
  /** The leader plans at every turn, even when nothing has changed. */
  readonly plansAlways?: boolean;
};

export class World {
  now: Instant = instant(10_000);
  state: ControlState = initialControlState;
  readonly nodes = new Map<NodeId, FakeNode>();
  coordinator: Coordinator;
  readonly #leader: CoordinatorOptions;
  readonly #memoryMb: number;
  readonly #regions: readonly string[];
  /** Everything the leader sent and proposed, in order, with the time. */
  readonly sent: { readonly at: Instant; readonly to: NodeId; readonly message: LeaseMessage }[] =
    [];
  readonly proposed: { readonly at: Instant; readonly command: Command }[] = [];
  readonly divergences: CoordinatorReady["divergences"][number][] = [];
  /** The voters that the leader would transfer leadership to. */
  readonly successors: NodeId[] = [];
  /** Which nodes vote, the leader first. */
  voters: readonly string[] = [];
  /** While set, the leader's proposals and ReadIndex rounds are queued instead of completing. */
  holdProposals = false;
  holdReads = false;
  heldProposals: { readonly token: number; readonly command: Command }[] = [];
  heldReads: number[] = [];
  /** Whether a message from the leader is lost. */
  isDropped: (to: NodeId, message: LeaseMessage) => boolean = () => false;
  /** Whether a node's response arrives a step later. */
  isLate: () => boolean = () => false;
  #delayed: (() => void)[] = [];
  /** Whether one node reaches another, for indirect probes. By default, if both can send. */
  reaches: (node: FakeNode, other: FakeNode) => boolean = (node, other) =>
    node === other || (node.canSend && other.canSend);
  /** Whether replicas catch up automatically. */
  catchesUp = true;
  #term = 0;
  #hasLeader = false;

  constructor(options: WorldOptions = {}) {
    this.#regions = options.regions ?? [];
    const count = options.nodes ?? options.regions?.length ?? 3;
    const { expectedNodes = count, plansAlways = false } = options;
    this.#leader = { expectedNodes, plansAlways };
    this.#memoryMb = options.memoryMb ?? 1024;
    this.coordinator = new Coordinator(this.#leader);
    const [home = ""] = this.#regions;
    const settings = { ...settingsForLease(1000), home, ...options.settings };
    const { newest } = supportedVersions;
    this.commit({
      kind: "bootstrap",
      clusterId: clusterId("c1"),
      settings,
      shardCount: options.shards ?? 6,
      ...(options.isNew && { version: newest }),
    });
    if (!options.isNew) this.commit({ kind: "raise-version", to: newest, reason: "" });
    for (let k = 1; k <= count; k++) this.start(`n${k}`);
  }

  /** A world whose shards all serve with all replicas in sync. */
  static serving(options: WorldOptions = {}): World {
    const world = new World(options);
    world.electLeader();
    world.run(3000);
    return world;
  }

  /** Starts a node, or restarts it if it already exists. */
  start(name: string, storeId = `store-${name}`, sealed?: SealedReplicas): FakeNode {
    const id = nodeId(name);
    const node = new FakeNode({
      id,
      storeId,
      boot: this.state.appliedIndex,
      memoryMb: this.#memoryMb,
      region: this.#regions[Number(name.slice(1)) - 1] ?? "",
    });
    this.nodes.set(id, node);
    const result = this.commit({ ...node.registration(), sealed }, this.state.appliedIndex);
    if (!result.ok) throw new Error(result.message);
    node.onRegistered(this.state, result.value, this.now);
    return node;
  }

  /** Stops a node gracefully, and returns its checkpointed replicas. */
  shutDown(name: string): SealedReplicas {
    const node = this.node(name);
    node.leaving = true;
    node.leaseHolder.expedite();
    const isNeeded = () => {
      const { shards } = this.state;
      return shards.some(({ inSync }) => hasMember(inSync, node.member));
    };
    this.run(3000, () => !isNeeded());
    node.alive = false;
    const copies = this.state.shards
      .filter((shard) => hasMember(replicasOf(shard), node.member))
      .map(({ id: shard, slots, ordinal }) => {
        return { shard, ...slots, last: firstSequence(ordinal), alone: false };
      });
    return { incarnation: node.member.incarnation, copies };
  }

  node(name: string): FakeNode {
    const node = this.nodes.get(nodeId(name));
    if (node === undefined) throw new Error(`no node ${name}`);
    return node;
  }

  member(name: string): Member {
    return this.node(name).member;
  }

  shard(id: number): Shard {
    const shard = this.state.shards[id];
    if (shard === undefined) throw new Error(`no shard ${id}`);
    return shard;
  }

  /** Elects a leader. It is a newly started process unless `hasFollowed` is set. */
  electLeader({ hasFollowed = false } = {}): void {
    this.#term++;
    this.#hasLeader = true;
    if (!hasFollowed) this.coordinator = new Coordinator(this.#leader);
    this.coordinator.onApplied(this.state, this.now);
    this.coordinator.becomeLeader(this.#term as Term, this.now);
    this.heldProposals = [];
    this.heldReads = [];
    this.pump();
  }

  /** Puts a command into the log and applies it everywhere. */
  commit(command: Command, basisIndex = 0): CommandResult {
    const { state, result } = applyCommand(this.state, this.state.appliedIndex + 1, {
      requestId: undefined,
      basisIndex,
      at: this.now,
      command,
    });
    this.state = state;
    for (const node of this.nodes.values()) node.onApplied(state, this.now);
    if (this.#hasLeader) this.coordinator.onApplied(state, this.now);
    return result;
  }

  /** Advances time in steps; every step ticks the leader and lets the nodes act. */
  run(milliseconds: number, until: () => boolean = () => false): void {
    const end = this.now + milliseconds;
    while (this.now < end && !until()) {
      this.now = instant(this.now + stepMs);
      const ids = this.voters.map(nodeId);
      const [self] = ids;
      if (this.#hasLeader) this.coordinator.tick(this.now, self && { self, ids });
      this.pump();
      for (const deliver of this.#delayed.splice(0)) deliver();
      this.pump();
      this.sendHeartbeats();
      this.#maintainReplicas();
      this.pump();
    }
  }

  /** Every node that is due sends its heartbeat. */
  sendHeartbeats(): void {
    for (const node of this.nodes.values()) {
      const heartbeat = node.heartbeat(this.now, this.state, stateHash);
      if (heartbeat !== undefined) this.coordinator.receive(node.id, heartbeat, this.now);
      this.pump();
    }
  }

  /** Processes the leader's pending effects until there are none. */
  pump(): void {
    for (;;) {
      const ready = this.coordinator.ready();
      if (ready === undefined) return;
      this.divergences.push(...ready.divergences);
      if (ready.successor !== undefined) this.successors.push(ready.successor);
      for (const { to, message } of ready.messages) this.#deliver(to, message);
      for (const proposal of ready.proposals) {
        this.proposed.push({ at: this.now, command: proposal.command });
        if (this.holdProposals) this.heldProposals.push(proposal);
        else this.endProposal(proposal);
      }
      for (const token of ready.readIndex) {
        if (this.holdReads) this.heldReads.push(token);
        else this.coordinator.readIndexDone(token, this.#readIndex(), this.now);
      }
    }
  }

  endProposal({ token, command }: { token: number; command: Command }): CommandResult {
    const result = this.commit(command);
    this.coordinator.proposalDone(token, result, this.now);
    return result;
  }

  endHeldReads(outcome: LogIndex | "aborted" = this.#readIndex()): void {
    const held = this.heldReads;
    this.heldReads = [];
    for (const token of held) this.coordinator.readIndexDone(token, outcome, this.now);
    this.pump();
  }

  /** Commands of one kind that were proposed since `from`. */
  commands<Kind extends Command["kind"]>(kind: Kind, from = 0): Extract<Command, { kind: Kind }>[] {
    return this.proposed
      .filter(({ at, command }) => at >= from && command.kind === kind)
      .map(({ command }) => command as Extract<Command, { kind: Kind }>);
  }

  /** Messages of one kind that were sent since `from`. */
  messages<Kind extends LeaseMessage["kind"]>(kind: Kind, from = 0) {
    return this.sent
      .filter(({ at, message }) => at >= from && message.kind === kind)
      .map(({ at, to, message }) => ({
        at,
        to,
        message: message as Extract<LeaseMessage, { kind: Kind }>,
      }));
  }

  /** Nodes that would serve the shard now. */
  servers(shard: number): string[] {
    return [...this.nodes.values()]
      .filter((node) => node.serves(this.shard(shard), this.state, this.now))
      .map(({ id }) => id);
  }

  allShardsServing(): boolean {
    return this.state.shards.every((shard) => this.servers(shard.id).length === 1);
  }

  #readIndex(): LogIndex {
    return this.state.appliedIndex as LogIndex;
  }

  #deliver(to: NodeId, message: LeaseMessage): void {
    this.sent.push({ at: this.now, to, message });
    const node = this.nodes.get(to);
    if (node === undefined || !node.canReceive || this.isDropped(to, message)) return;
    const response =
      message.kind === "hearing-query" && node.alive && node.canSend
        ? this.#probeFrom(node, message)
        : node.receive(message, this.state, this.now);
    if (response === undefined) return;
    const deliver = (): void => this.coordinator.receive(to, response, this.now);
    if (this.isLate()) this.#delayed.push(deliver);
    else deliver();
  }

  #probeFrom(node: FakeNode, { term, round, nodes }: IndirectProbeQuery): LeaseMessage {
    const heard = nodes.flatMap((id) => {
      const other = this.nodes.get(id);
      return other?.alive === true && this.reaches(node, other) ? [other.member] : [];
    });
    return { kind: "hearing-answer", term, round, incarnation: node.member.incarnation, heard };
  }

  /** Primaries add replicas that caught up, and remove unresponsive and surplus ones. */
  #maintainReplicas(): void {
    if (!this.catchesUp) return;
    for (const { id } of this.state.shards) {
      const shard = this.shard(id);
      const primary = shard.primary && this.nodes.get(shard.primary.node);
      if (primary === undefined || !primary.serves(shard, this.state, this.now)) continue;
      const replicas = [primary.member, ...shard.backups, ...shard.joining];
      const inSync = replicas.filter((member) => {
        const node = this.nodes.get(member.node);
        const alive = node?.alive === true && node.member.incarnation === member.incarnation;
        const fenced = this.state.nodes.get(member.node)?.state === "FENCED";
        return alive && !fenced && !primary.hasDropRequest(shard, member);
      });
      const same = inSync.length === shard.inSync.length;
      if (same && inSync.every((member) => hasMember(shard.inSync, member))) continue;
      this.commit({
        kind: "change-in-sync",
        expect: expectationOf(shard),
        by: primary.member,
        inSync,
      });
    }
  }
}
