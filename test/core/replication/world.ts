// A deterministic simulation of one shard: real replicas over real stores, a network that drops,
// duplicates and reorders messages, and a control state that installs primaries and in-sync sets.
import { encodeFrame } from "../../../jepsen-like/world/encode-frame.js";
import { Random } from "../../../src/base/random.js";
import { type Instant, instant } from "../../../src/base/time.js";
import { decodeFrame } from "../../../src/core/replication/codec.js";
import { LogMemory } from "../../../src/core/replication/log-memory.js";
import type { ReplicationMessage } from "../../../src/core/replication/message.js";
import type {
  InSyncProposal,
  LossReport,
  Release,
  ReplicaEvent,
  ReplicaReady,
} from "../../../src/core/replication/ready.js";
import type { ReplicationSettings } from "../../../src/core/replication/replica.js";
import {
  configVersion,
  epoch,
  incarnation,
  nodeId,
  shardId,
  slot,
} from "../../../src/model/ids.js";
import {
  hasMember,
  type Member,
  memberText,
  replicasOf,
  type Shard,
  sameMember,
  withoutMember,
} from "../../../src/model/shard-map.js";
import { Journal } from "./journal.js";
import { ReplicaNode } from "./replica-node.js";

/** Per-message network faults. `lose` and `repeat` are probabilities. */
export type NetworkFaults = {
  readonly lose: number;
  readonly repeat: number;
  /** The minimum and maximum delivery delay in milliseconds. */
  readonly delay: readonly [number, number];
};

export const noFaults: NetworkFaults = { lose: 0, repeat: 0, delay: [1, 1] };

type Packet = {
  readonly from: Member;
  readonly to: Member;
  readonly payload: Uint8Array;
  readonly arrivesAt: number;
};

export const testShard = shardId(3);

/** A simulated environment for the replicas of one shard. */
export class World {
  readonly random: Random;
  readonly journal = new Journal();
  readonly nodes = new Map<string, ReplicaNode>();
  readonly events: { readonly of: Member; readonly event: ReplicaEvent }[] = [];
  readonly losses: (LossReport & { readonly of: Member })[] = [];
  readonly releases: Release[] = [];
  readonly proposals: InSyncProposal[] = [];
  readonly dropped: string[] = [];
  /** Called before each message is sent. Returning false drops it. */
  onSend: ((from: Member, to: Member, message: ReplicationMessage) => boolean) | undefined;
  faults: NetworkFaults = noFaults;
  /** Whether in-sync proposals are committed at once. */
  autoCommit = true;
  /** Nodes that receive no shard record updates. */
  readonly stale = new Set<string>();
  readonly cutLinks = new Set<string>();
  now = 1000;
  #index = 10;
  #inFlight: Packet[] = [];
  readonly #settings: ReplicationSettings;
  readonly #memoryBytes: number | undefined;
  #shard: Shard = {
    id: testShard,
    slots: { lo: slot(0), hi: slot(16_383) },
    epoch: epoch(0),
    ordinal: 0,
    configVersion: configVersion(0),
    primary: undefined,
    takeover: "clean",
    beginning: "cold",
    coldEpoch: epoch(0),
    backups: [],
    joining: [],
    inSync: [],
    pendingOp: undefined,
  };

  /** @param memoryBytes each node's item memory, to which its log limit is proportional */
  constructor(
    seed: number,
    settings: Partial<ReplicationSettings> = {},
    memoryBytes: number | undefined = undefined,
  ) {
    this.random = new Random(seed);
    this.#memoryBytes = memoryBytes;
    this.#settings = { inSyncTimeoutMs: 500, ...settings };
  }

  get shard(): Shard {
    return this.#shard;
  }

  get instant(): Instant {
    return instant(this.now);
  }

  /** Starts a process of a node. */
  start(name: string): ReplicaNode {
    const member = { node: nodeId(name), incarnation: incarnation(++this.#index) };
    const node = new ReplicaNode(
      member,
      this.journal,
      this.#settings,
      new LogMemory(this.#memoryBytes),
    );
    this.nodes.set(name, node);
    return node;
  }

  node(name: string): ReplicaNode {
    const node = this.nodes.get(name);
    if (node === undefined) throw new RangeError(`no node ${name}`);
    return node;
  }

  /** The node that the shard's record names as primary. */
  get primary(): ReplicaNode {
    if (this.#shard.primary === undefined) throw new RangeError("the shard has no primary");
    return this.node(this.#shard.primary.node);
  }

  /** Commits a change of the shard's record, and delivers it to all nodes not in `stale`. */
  commit(change: Partial<Shard>): void {
    this.#index++;
    this.#shard = { ...this.#shard, ...change, configVersion: configVersion(this.#index) };
    this.broadcast();
  }

  /** Delivers the current shard record to all nodes not in `stale`. */
  broadcast(): void {
    for (const [name, node] of this.nodes) {
      if (this.stale.has(name)) continue;
      node.configure(this.#shard, this.instant);
    }
    this.runEffects();
  }

  /** Installs a primary at a new epoch. */
  installPrimary(
    name: string,
    options: { readonly cold?: boolean; readonly lost?: string } = {},
  ): void {
    const to = this.node(name).member;
    const old = this.#shard.primary;
    const others = [...replicasOf(this.#shard)].filter((one) => !sameMember(one, to));
    const lost = options.lost === undefined ? undefined : this.node(options.lost).member;
    const previousInSync = options.cold ? [] : this.#shard.inSync;
    const inSync = lost === undefined ? previousInSync : withoutMember(previousInSync, lost);
    const backups = [...others].filter(
      (one) => sameMember(one, old) || hasMember(this.#shard.backups, one),
    );
    this.commit({
      epoch: epoch(this.#index + 1),
      ordinal: this.#shard.ordinal + 1,
      primary: to,
      beginning: options.cold ? "cold" : "kept",
      coldEpoch: options.cold ? epoch(this.#index + 1) : this.#shard.coldEpoch,
      takeover: lost === undefined ? "clean" : "fenced",
      backups,
      joining: others.filter((one) => !hasMember(backups, one)),
      inSync: options.cold ? [to] : inSync,
    });
  }

  /** Adds a joining replica. */
  join(name: string): void {
    this.commit({ joining: [...this.#shard.joining, this.node(name).member] });
  }

  /** Starts the first node as primary and the others as in-sync backups. */
  withReplicas(...names: readonly string[]): this {
    for (const name of names) this.start(name);
    const [first = ""] = names;
    this.installPrimary(first, { cold: true });
    this.primary.configureNamespace(this.instant);
    for (const name of names.slice(1)) this.join(name);
    this.run(400);
    if (this.#shard.inSync.length !== names.length) throw new Error("not all are in sync");
    return this;
  }

  /** Advances time in steps of 5 ms. */
  run(milliseconds: number): void {
    const end = this.now + milliseconds;
    while (this.now < end) this.step();
  }

  /** Delivers due messages, fires timers and executes effects. */
  step(): void {
    this.now += 5;
    const due = this.#inFlight.filter((packet) => packet.arrivesAt <= this.now);
    this.#inFlight = this.#inFlight.filter((packet) => packet.arrivesAt > this.now);
    for (const packet of due) this.#deliver(packet);
    for (const { replica } of this.nodes.values()) {
      replica.tick(this.instant);
      replica.sweep(1000);
    }
    this.runEffects();
  }

  /** Processes the pending effects of every replica. */
  runEffects(): void {
    for (const node of this.nodes.values()) {
      for (let work = node.drain(); work !== undefined; work = node.drain()) {
        if (work.ready !== undefined) this.#handleReady(node, work.ready);
        for (const { to, message } of work.messages) this.#send(node.member, to, message);
      }
    }
  }

  /** Drops the messages in flight. */
  dropInFlight(): void {
    this.#inFlight = [];
  }

  cutLink(a: string, b: string): void {
    this.cutLinks.add(`${a} ${b}`).add(`${b} ${a}`);
  }

  isolate(name: string): void {
    for (const other of this.nodes.keys()) if (other !== name) this.cutLink(name, other);
    this.stale.add(name);
  }

  heal(): void {
    this.cutLinks.clear();
    this.stale.clear();
    this.broadcast();
  }

  #handleReady(node: ReplicaNode, ready: ReplicaReady): void {
    for (const event of ready.events) this.events.push({ of: node.member, event });
    for (const loss of ready.lossReports) this.losses.push({ ...loss, of: node.member });
    for (const { reason } of ready.dropped) this.dropped.push(reason);
    if (ready.released !== undefined) this.releases.push(ready.released);
    for (const proposal of ready.proposals) {
      this.proposals.push(proposal);
      if (this.autoCommit && !this.stale.has(node.member.node)) this.tryCommit(proposal);
    }
  }

  /** Applies a ChangeInSync by compare-and-set, as the control state does. */
  tryCommit({ expect, inSync }: InSyncProposal): boolean {
    const { epoch: at, configVersion: version, primary, backups, joining } = this.#shard;
    if (expect.epoch !== at || expect.configVersion !== version) return false;
    const replicas = replicasOf(this.#shard);
    if (primary === undefined || !hasMember(inSync, primary)) return false;
    if (!inSync.every((member) => hasMember(replicas, member))) return false;
    const joined = joining.filter((member) => hasMember(inSync, member));
    this.commit({
      inSync,
      backups: [...backups, ...joined],
      joining: joining.filter((member) => !hasMember(inSync, member)),
    });
    return true;
  }

  #send(from: Member, to: Member, message: ReplicationMessage): void {
    if (this.onSend !== undefined && !this.onSend(from, to, message)) return;
    const payload = encodeFrame({
      from: from.incarnation,
      to: to.incarnation,
      allowance: 1,
      messages: [message],
    });
    if (this.cutLinks.has(`${from.node} ${to.node}`)) return;
    if (this.random.chance(this.faults.lose)) return;
    const copies = this.random.chance(this.faults.repeat) ? 2 : 1;
    for (let i = 0; i < copies; i++) {
      const arrivesAt = this.now + this.random.between(...this.faults.delay);
      this.#inFlight.push({ from, to, payload, arrivesAt });
    }
  }

  #deliver({ from, to, payload }: Packet): void {
    const node = this.nodes.get(to.node);
    const borrowed = payload.slice();
    const frame = decodeFrame(borrowed);
    if (node === undefined || frame.to !== node.member.incarnation) return;
    for (const message of frame.messages) node.replica.receive(from, message, this.instant);
    borrowed.fill(0xee);
  }

  /** The status of every replica, for failure messages. */
  describe(): string {
    return [...this.nodes.values()]
      .map(({ member, replica }) => `${memberText(member)} ${JSON.stringify(replica.status())}`)
      .join("\n");
  }
}
