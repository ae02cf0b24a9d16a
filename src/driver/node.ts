// One node: connects the Raft core, control state, leases, coordinator and shard replicas to the
// clock, disk and network interfaces. It runs unchanged in the simulator.

import { Random } from "../base/random.js";
import { after, type Duration, earlier, type Instant } from "../base/time.js";
import type { Command } from "../core/control/commands/command.js";
import type { Origin } from "../core/control/origin/origin.js";
import type { ControlState } from "../core/control/state/control-state.js";
import { isCurrent } from "../core/control/state/registry.js";
import { shardMapOf } from "../core/control/state/shard-map-view.js";
import type { LogEntry } from "../core/raft/log-entry.js";
import { Raft } from "../core/raft/raft.js";
import type { RoleState } from "../core/raft/ready.js";
import type { Snapshot } from "../core/raft/snapshot.js";
import type { RaftStatus } from "../core/raft/status.js";
import type { LogIndex, NodeId, Sequence, ShardId } from "../model/ids.js";
import { noSequence } from "../model/sequence.js";
import type { Member, ShardMap } from "../model/shard-map.js";
import type { AgeDriver } from "./age-driver.js";
import { Background } from "./background.js";
import { DiskWatch } from "./disk-watch.js";
import { DuplicateNodeIds } from "./duplicate-node-id.js";
import { ForeignClusters } from "./foreign-clusters.js";
import { HotKeys } from "./hot-keys/hot-keys.js";
import { InternalErrors } from "./internal-errors.js";
import { LeaderDriver } from "./leader-driver.js";
import { MessageRouter } from "./message-router.js";
import type { NodeOptions } from "./node-options.js";
import { NodeWarnings } from "./node-warnings.js";
import { outdatedRegistration, stopBesideOldMembers } from "./outdated-cluster.js";
import { Pacing, type TickListener } from "./pacing.js";
import { PeerCalls } from "./peer-calls.js";
import { PeerDirectory } from "./peer-directory.js";
import { BootstrapDriver } from "./raft/bootstrap-driver.js";
import { ClusterUpgrade } from "./raft/cluster-upgrade.js";
import { applyFailure, ControlMachine } from "./raft/control-machine.js";
import { LostVotes } from "./raft/lost-votes.js";
import { submitOwnCommand } from "./raft/own-commands.js";
import { RaftDriver } from "./raft/raft-driver.js";
import { writeStart } from "./raft/start-writes.js";
import { type SubmitResult, Submitter } from "./raft/submitter.js";
import { VoterChanges } from "./raft/voter-changes.js";
import { openProcess, type RegisteredProcess } from "./registered-process.js";
import { bootstrapCommand, Registration } from "./registration.js";
import { WarmRestart } from "./restart.js";
import { CdcTargets } from "./shard/cdc-targets.js";
import { OpenRounds } from "./shard/open-rounds.js";
import type { ShardDriver } from "./shard/shard-driver.js";
import type { ShardTable } from "./shard/shard-table.js";
import { Shutdown, type StopRequest, type StopResult } from "./shutdown.js";
import { type TickDepth, Ticker } from "./ticker.js";
import { VoterClocks } from "./voter-clocks.js";

/** The fraction of an admin command's timeout after which it is rejected if there is no leader. */
const leaderWaitRatio = 0.5;

export class NodeDriver {
  readonly options: NodeOptions;
  readonly self: NodeId;
  readonly calls: PeerCalls;
  readonly machine: ControlMachine;
  readonly voters: VoterChanges;
  readonly upgrade: ClusterUpgrade;
  readonly hotKeys: HotKeys;
  readonly openRounds = new OpenRounds();
  readonly cdcTargets = new CdcTargets(() => this.state.settings);
  readonly errors: InternalErrors;
  readonly warnings: NodeWarnings;
  readonly disk: DiskWatch;
  readonly background: Background;
  readonly #raft: Raft;
  readonly #raftDriver: RaftDriver;
  readonly #leaderDriver: LeaderDriver;
  readonly #submitter: Submitter;
  readonly #registration: Registration;
  readonly #restart: WarmRestart;
  readonly #clocks: VoterClocks;
  readonly #directory: PeerDirectory;
  readonly #bootstrap: BootstrapDriver;
  readonly #lostVotes: LostVotes;
  readonly #duplicates: DuplicateNodeIds;
  readonly #foreign: ForeignClusters;
  readonly #router: MessageRouter;
  readonly #ticker: Ticker;
  readonly #progressListeners: (() => void)[] = [];
  readonly #stopListeners: (() => void)[] = [];
  readonly #pacing: Pacing;
  /** Whether anything other than heartbeats has happened since the last fully settled turn. */
  #hasActivity = true;
  #process: RegisteredProcess | undefined;
  #role: RoleState;
  #scheduled = false;
  #stopped = false;
  #leaving = false;

  constructor(options: NodeOptions) {
    this.options = options;
    this.background = new Background(options.ports);
    this.warnings = new NodeWarnings(options.ports);
    this.disk = new DiskWatch(options.ports);
    this.hotKeys = new HotKeys(options.busyShare ?? (() => 0), options.requestsPerSecondMin);
    this.#directory = new PeerDirectory(options);
    this.self = options.self.id;
    this.#ticker = this.#newTicker();
    const { clock, timers, transport, logger } = options.ports;
    this.#clocks = new VoterClocks({ self: this.self, clock, transport, voters: this.#voterIds });
    this.#restart = this.#newRestart();
    const { stored } = options.start;
    writeStart(options);
    const random = new Random(options.seed);
    const now = clock.now();
    this.#raft = new Raft({ self: options.self, config: options.raftConfig, stored, random, now });
    this.#pacing = new Pacing(this, this.#raft, options.settings);
    this.#role = { role: "follower", term: this.#raft.status().term, leader: undefined };
    this.machine = new ControlMachine((index, reason) => this.#fail(applyFailure(index, reason)));
    const onFatal = (reason: string) => this.#fail(reason);
    this.errors = new InternalErrors(options.ports, onFatal);
    this.calls = new PeerCalls(options.ports);
    this.#raftDriver = this.#newRaftDriver();
    if (stored.snapshot !== undefined) this.#restore(stored.snapshot);
    const { self, calls, machine } = this;
    const raft = this.#raft;
    const state = () => this.state;
    const wake = () => this.#wake();
    const common = { self, calls, clock, state, leader: () => this.leader };
    const propose = (command: Command) => this.#submitInternal(command, true);
    const returns = () => this.asLeader.returns;
    this.voters = new VoterChanges({ ...common, node: options, raft, returns, propose, wake });
    this.#bootstrap = new BootstrapDriver({ ...common, node: options, raft, onFatal });
    this.#duplicates = new DuplicateNodeIds({
      ...common,
      node: options,
      isBootstrapping: (peer) => this.#bootstrap.isBootstrappingWith(peer),
      holdsLease: () => this.holdsLease(),
      isLeaving: () => this.#leaving,
      mayLive: (member) => this.#leaderDriver.mayLive(member),
      onArrival: (node, address) => this.#directory.learnAddress(node, address),
      onFatal,
    });
    const voters = () => raft.membership().voters;
    this.#lostVotes = new LostVotes({ self: options.self, voters, logger, transport });
    this.#foreign = new ForeignClusters({
      node: options,
      state,
      membership: () => raft.membership(),
      onSuperseded: () => this.#withdraw(),
    });
    this.upgrade = new ClusterUpgrade({ self, raft, machine, transport });
    this.#leaderDriver = this.#newLeaderDriver();
    this.#submitter = new Submitter({
      ...common,
      raft: this.#raftDriver,
      machine,
      timers,
      refusal: (command) =>
        this.upgrade.refusal(command) ??
        this.#leaderDriver.refusal(command) ??
        this.#duplicates.refusal(command),
      voters: this.#voterIds,
    });
    this.#registration = this.#newRegistration();
    this.#router = this.#newRouter();
    this.#resume(now);
  }

  readonly #voterIds = (): NodeId[] => this.#raft.membership().voters.map(({ id }) => id);

  /** Applies the restored state, on which Raft's timing and the leader's waits depend. */
  #resume(now: Instant): void {
    const { state } = this;
    this.#pacing.retime(state);
    this.#leaderDriver.onApplied(state, state, now);
    this.#listen();
  }

  #newRaftDriver(): RaftDriver {
    const { ports, start, compaction } = this.options;
    return new RaftDriver({
      ...ports,
      self: this.self,
      raft: this.#raft,
      stored: start.stored,
      store: this.disk.logStore,
      machine: this.machine,
      compaction,
      isMuted: () => this.#duplicates.isSuspected,
      mayCampaign: () => this.#bootstrap.mayCampaign,
      onRole: (role) => this.#changeRole(role),
      wake: () => this.#schedule(),
      onFatal: (reason) => this.#fail(reason),
    });
  }

  #newTicker(): Ticker {
    const { clock, timers } = this.options.ports;
    return new Ticker({
      clock,
      timers,
      tick: (now, lateMs, depth) => this.#tick(now, lateMs, depth),
      pace: (now) => this.#pacing.pace(this.#process, now),
      dueAt: (pace) => earlier(this.#pacing.dueAt(this.#process, pace), this.#leaderDriver.dueAt),
    });
  }

  #newLeaderDriver(): LeaderDriver {
    const { self, voters, upgrade, machine, options } = this;
    const { clock, logger, transport } = options.ports;
    return new LeaderDriver({
      self,
      voters,
      upgrade,
      raft: this.#raft,
      driver: this.#raftDriver,
      machine,
      clock,
      logger,
      warnings: this.warnings,
      expectedNodes: options.expectedNodes,
      send: (to, message) => this.#router.sendLease(to, message),
      isQuiet: () => this.#ticker.pace === "quiet",
      hasRecentTraffic: (node, withinMs) => transport.hasRecentTraffic?.(node, withinMs) === true,
      bootstrap: () => bootstrapCommand(options),
    });
  }

  #newRestart(): WarmRestart {
    return new WarmRestart({
      ...this.options,
      clocks: this.#clocks,
      background: this.background,
      state: () => this.state,
      submit: (command) => this.#submitInternal(command, false),
    });
  }

  #newRegistration(): Registration {
    return new Registration(this.options, this.#submitter, this.machine, {
      voters: () => this.#raft.membership().voters,
      votes: () => this.voters.votes,
      knowsLeader: () => this.leader !== undefined,
      mayRegister: () => this.#restart.readSummary(),
      sealed: () => this.#restart.replicasOf(this.state.clusterId),
    });
  }

  #newRouter(): MessageRouter {
    return new MessageRouter(this, this.options.ports, {
      raft: this.#raftDriver,
      leader: this.#leaderDriver,
      bootstrap: this.#bootstrap,
      duplicates: this.#duplicates,
      ticker: this.#ticker,
      process: () => this.#process,
      schedule: () => this.#schedule(),
      wake: () => this.#wake(),
    });
  }

  #listen(): void {
    this.calls.serve("age", (call) => this.#process?.ages.onRequest(call));
    this.calls.serve("end-load", (call) => this.#process?.permitRelease.onLoadEnded(call));
    this.calls.serve("present", ({ reply }) => this.#process?.probe.identify(reply));
    this.machine.listen((state, before) => this.#onApplied(state, before));
    stopBesideOldMembers(this.options, this.#raft, (reason) => this.#fail(reason));
    this.options.ports.transport.onMessage((from, message, process) => {
      // Before bootstrap, a node accepts messages only from peers that it has dialed (R10).
      const isKnown =
        !this.#bootstrap.isBootstrappingWith(from) || this.#duplicates.hasDialed(from, process);
      if (isKnown) this.#router.receive(from, message);
    });
  }

  /** Stops serving until the next start. The replicas stay, for a shutdown checkpoint. */
  #withdraw(): void {
    this.#raft.withdraw();
    this.#role = { ...this.#role, leader: undefined };
    this.#process?.leases.relinquish();
    this.#wake();
  }

  #restore({ state, meta }: Snapshot): void {
    this.machine.restore(state, meta.lastIndex);
    this.#raftDriver.startFrom(meta.lastIndex);
  }

  /** Starts the node: it connects to its peers, ticks and registers. */
  start(): void {
    this.#directory.start(this.machine.state, this.#raftDriver.version);
    this.#ticker.start();
  }

  /** Stops immediately, like a crash, but fails all pending requests. */
  stop(): void {
    if (this.#stopped) return;
    this.#stopped = true;
    this.#ticker.stop();
    this.#raftDriver.stop();
    this.#restart.interrupt();
    this.#process?.shards.stop();
    this.calls.stop();
    for (const listener of this.#stopListeners) listener();
  }

  get stopped(): boolean {
    return this.#stopped;
  }

  /**
   * Stops gracefully; see {@link Shutdown}. Call this once. When `done` is called, the node no
   * longer serves or acknowledges anything, but runs until {@link stop}.
   */
  shutDown(request: StopRequest, done: (result: StopResult) => void): void {
    this.#leaving = true;
    const parts = {
      self: this.self,
      node: this.options,
      raft: this.#raft,
      restart: this.#restart,
      clocks: this.#clocks,
      state: () => this.state,
      process: () => this.#process,
      withdraw: () => this.#withdraw(),
      wake: () => this.#wake(),
    };
    new Shutdown(parts, request, done).start();
  }

  /** Whether the replicas of a checkpoint are yet to be activated. */
  get isLoading(): boolean {
    return this.#process?.shards.isLoading === true;
  }

  /** Why the node cannot load a shard's last replica, while it waits for an operator. */
  get checkpointProblem(): string | undefined {
    return this.#restart.problem;
  }

  get leaving(): boolean {
    return this.#leaving;
  }

  /** The nodes that bootstrap is waiting for, as text; undefined once the cluster exists. */
  get waitsFor(): string | undefined {
    return this.#bootstrap.waitsFor;
  }

  /** Why this node's cluster may not be the intended one, if anything suggests that. */
  get identityProblem(): string | undefined {
    return this.#foreign.problem;
  }

  /** Takes the addresses at which members are tried while their registered one is unreachable. */
  get directory(): Pick<PeerDirectory, "learnAddress" | "addListedAddress"> {
    return this.#directory;
  }

  /** Voters whose data directory differs from the registered one, so that they cannot vote. */
  get lostVotes(): readonly NodeId[] {
    return this.#lostVotes.list(this.machine.state);
  }

  /** This process in the control state; undefined until it is registered. */
  get member(): Member | undefined {
    return this.#process?.member;
  }

  /** The leader of the control plane, as far as this node knows. */
  get leader(): NodeId | undefined {
    return this.#role.leader;
  }

  /** What only the leader knows. At other nodes, it is all empty. */
  get asLeader(): Pick<LeaderDriver, "hasFailedVerification" | "coldStartDeadlines" | "returns"> {
    return this.#leaderDriver;
  }

  /** Why the leader has been deferring this process's registration. */
  get registrationProblem(): string | undefined {
    return this.#registration.problem;
  }

  /** The free disk space that the journals need. */
  get journalReserveBytes(): number {
    return this.#process?.shards.journals.reservedBytes ?? 0;
  }

  get bootId(): string {
    return this.#registration.bootId;
  }

  /** The control state as applied here. */
  get state(): ControlState {
    return this.machine.state;
  }

  raftStatus(): RaftStatus {
    return this.#raft.status();
  }

  /** Whether this node believes that it is the leader, and has applied its whole log. */
  get isUpToDate(): boolean {
    const { role, appliedIndex, lastIndex } = this.#raft.status();
    return role === "leader" && appliedIndex === lastIndex;
  }

  /** An entry of the Raft log in memory, for checkers. */
  raftEntry(index: LogIndex): LogEntry | undefined {
    return this.#raft.entryAt(index);
  }

  /** The shard map as applied here. */
  map(): ShardMap {
    return shardMapOf(this.machine.state);
  }

  /** This node's replica of a shard, if any. */
  shard(id: ShardId): ShardDriver | undefined {
    // Weak reads need no lease, so a node of a replaced cluster hides its replicas.
    return this.#foreign.isSuperseded ? undefined : this.#process?.shards.get(id);
  }

  /** The last record of a replica, which may still be loading from disk. For checkers. */
  lastSequenceOf(id: ShardId): Sequence {
    return this.shard(id)?.replica.last() ?? this.#restart.lastSequenceOf(id) ?? noSequence;
  }

  shardDrivers(): Iterable<ShardDriver> {
    return this.#process?.shards.all() ?? [];
  }

  /** Whether all local replicas are idle: none has changed recently or has pending work. */
  get areReplicasIdle(): boolean {
    return (this.#process?.shards.activity ?? "idle") === "idle";
  }

  /** The origin of a namespace, as this node's shards use it; undefined if it has no budget. */
  origin(namespace: string): Origin | undefined {
    const id = this.state.namespaces.get(namespace)?.id;
    return id && this.#process?.origins.get(id);
  }

  /** The shards that this process serves as primary now. */
  servingShards(): ShardId[] {
    return [...this.shardDrivers()]
      .filter((replica) => replica.confirmServing())
      .map((replica) => replica.shard);
  }

  get isThrottled(): boolean {
    return this.#process?.shards.throttles.isBusy === true;
  }

  holdsLease(): boolean {
    return this.#process?.leases.isHeld() ?? false;
  }

  /** The local replicas, if this process's lease is valid for `forMs` from `now`. */
  leasedShards(now: Instant, forMs: Duration): ShardTable | undefined {
    const process = this.#process;
    return process?.leases.isHeldFor(now, forMs) ? process.shards : undefined;
  }

  /** Whether the majority is unreachable: no other region responds, or a lease is long overdue. */
  isCutOff(): boolean {
    if (this.#process === undefined) return false;
    return this.#process.regions.isCutOff || this.#process.leases.isCutOff();
  }

  /** Whether this node is partitioned from another one, which is in another region. */
  isCutOffFrom(node: NodeId): boolean {
    return this.isCutOff() && this.#process?.regions.isRemote(node) === true;
  }

  /** The number of reads served by a local replica instead of the primary. */
  replicaReads = 0;

  /** The staleness bounds of the local replicas; undefined while there are none. */
  get ages(): AgeDriver | undefined {
    return this.#process?.ages;
  }

  get verifier(): RegisteredProcess["verifier"] | undefined {
    return this.#process?.verifier;
  }

  /** Adds a listener, called once after each turn in which something changed. */
  onProgress(listener: () => void): void {
    this.#progressListeners.push(listener);
  }

  /**
   * Adds a listener for ticks. It is called every 25 ms while something is in progress or
   * `isWaiting` holds, every 100 ms while any listener returns "again", and otherwise twice a
   * second. It receives the longest delay of any tick since its last call.
   */
  onTick(listener: TickListener, isWaiting?: () => boolean): void {
    this.#pacing.listen(listener, isWaiting);
  }

  /** Adds a listener for shutdown, at which all pending work must end. */
  onStop(listener: () => void): void {
    this.#stopListeners.push(listener);
  }

  /** Submits an admin command; see {@link Submitter}. */
  submit(
    command: Command,
    options: {
      readonly requestId: string;
      readonly basisIndex?: number;
      readonly deadline: Instant;
      /** The requesting user. */
      readonly by?: string | undefined;
    },
    done: (submitted: SubmitResult) => void,
  ): void {
    const { requestId, deadline, by } = options;
    const basisIndex = options.basisIndex ?? this.machine.state.appliedIndex;
    const now = this.options.ports.clock.now();
    const leaderDeadline = after(now, (deadline - now) * leaderWaitRatio);
    this.#submitter.submit({ command, requestId, by, basisIndex, deadline, leaderDeadline }, done);
  }

  /** Requests a read index: once it is applied locally, all earlier commits are visible. */
  readIndex(done: (index: number | undefined) => void): void {
    this.#raftDriver.readIndex((index) => {
      this.#hasActivity = true;
      done(index);
    });
  }

  #tick(now: Instant, lateMs: Duration, depth: TickDepth): void {
    // The effects of a tick are carried out at its end, unless a turn is scheduled anyway.
    const isScheduled = this.#scheduled;
    this.#scheduled = true;
    this.#pacing.recordTick(lateMs);
    // Lease heartbeats come first: the leader's own starts a ReadIndex round, which also serves as
    // Raft's heartbeat. And if the shards' tick completes a release, it must be reported only after
    // the held replies are sent (I13).
    this.#process?.leases.tick(now, lateMs);
    this.#leaderDriver.tick(now);
    if (depth === "tend") this.#leaderDriver.maintain(now);
    this.#raftDriver.tick(now);
    this.hotKeys.tick(now);
    if (depth === "beat") this.#process?.shards.ticks.skip(now, 2);
    else this.#tickAll(now, lateMs, depth);
    this.#scheduled = isScheduled;
    if (!isScheduled) this.#settle();
  }

  /** Runs all periodic work other than heartbeats. */
  #tickAll(now: Instant, lateMs: Duration, depth: TickDepth): void {
    this.#hasActivity = true;
    if (depth === "tend") this.#maintain(now);
    this.#process?.shards.tick(now, lateMs);
    for (const task of this.#process?.upkeep ?? []) task.tick(now);
    this.#process?.ages.tick(now);
    this.#process?.regions.tick(now, lateMs);
    this.#pacing.callListeners(now);
  }

  /** Housekeeping that can wait for seconds, unless work is in progress. */
  #maintain(now: Instant): void {
    this.calls.tick(now);
    this.#bootstrap.tick(now);
    this.#restart.advance(now);
    this.#lostVotes.report(this.machine.state);
    this.#directory.updateRemoved(this.#raft.membership(), this.#raft.committedMembership());
    this.#foreign.tick(now);
    if (!this.#bootstrap.isPending && !this.#foreign.isSuperseded) this.#registration.tick(now);
  }

  /** Schedules a turn that performs all pending effects. */
  #wake(): void {
    this.#hasActivity = true;
    this.#schedule();
  }

  /** Schedules a turn for Raft and the leases, which wake the node if they change anything. */
  #schedule(): void {
    if (this.#scheduled || this.#stopped) return;
    this.#scheduled = true;
    this.options.ports.timers.soon(this.#turn);
  }

  readonly #turn = (): void => {
    this.#scheduled = false;
    const { clock } = this.options.ports;
    if (this.#ticker.tickEarly(clock.now(), this.#hasActivity)) return;
    const hasActivity = this.#settle();
    if (!this.#stopped) this.#ticker.reschedule(clock.now(), hasActivity);
  };

  /** Performs all cores' effects, once per turn. Returns false if there were only heartbeats. */
  #settle(): boolean {
    if (this.#stopped) return false;
    const now = this.options.ports.clock.now();
    this.#raftDriver.settle(now);
    while (this.#leaderDriver.settle(now)) this.#raftDriver.settle(now);
    if (!this.#hasActivity && this.#ticker.pace === "quiet") return false;
    this.#hasActivity = false;
    this.#process?.shards.settle();
    this.#process?.leases.sendHeartbeat(now);
    for (const listener of this.#progressListeners) listener();
    this.#process?.shards.settle();
    this.#process?.ages.respond();
    return true;
  }

  #changeRole(role: RoleState): void {
    const now = this.options.ports.clock.now();
    const leaderChanged = role.leader !== this.#role.leader;
    this.#role = role;
    this.#hasActivity = true;
    this.#ticker.scheduleMaintenance();
    this.#leaderDriver.changeRole(role.role === "leader", role.term, now);
    if (leaderChanged) this.#process?.leases.expedite();
    const { leader = "none" } = role;
    this.options.ports.logger.info("Raft state changed", { ...role, leader });
  }

  #onApplied(state: ControlState, before: ControlState): void {
    const now = this.options.ports.clock.now();
    this.#ticker.scheduleMaintenance();
    this.#directory.update(state);
    this.#pacing.retime(state);
    this.#updateRegistration(state, before, now);
    this.#process?.leases.reconfigure(state, before, now);
    this.#process?.shards.reconfigure(state, before, now);
    this.#restart.advance(now);
    this.#process?.interruptions.update(now);
    this.#process?.requests.processPending(now);
    this.#process?.standbys.processPending();
    this.#leaderDriver.onApplied(state, before, now);
    this.#wake();
  }

  #updateRegistration(state: ControlState, before: ControlState, now: Instant): void {
    const incarnation = this.#registration.incarnation(state);
    const current = this.#process?.member;
    if (incarnation === current?.incarnation) return;
    // A process that registers again keeps running until then: others still rely on its replicas.
    if (incarnation === undefined && current && isCurrent(state.nodes, current)) return;
    this.#restart.interrupt();
    this.#process?.shards.stop();
    this.#process = undefined;
    if (incarnation === undefined) return;
    const problem = outdatedRegistration(state);
    if (problem !== undefined) {
      this.#fail(problem);
      return;
    }
    const member: Member = { node: this.self, incarnation };
    this.#process = openProcess(member, {
      options: this.options,
      hotKeys: this.hotKeys,
      openRounds: this.openRounds,
      cdcTargets: this.cdcTargets,
      errors: this.errors,
      warnings: this.warnings,
      disk: this.disk,
      background: this.background,
      calls: this.calls,
      state: () => this.state,
      leader: () => this.leader,
      raftTerm: () => this.#raft.term,
      voters: this.#voterIds,
      clocks: this.#clocks,
      submit: (command, retry) => this.#submitInternal(command, retry),
      send: (to, message) => this.#router.sendLease(to, message),
      wake: () => this.#wake(),
    });
    if (this.#leaving) this.#process.leases.leave();
    this.options.ports.logger.info("registered with the cluster", { incarnation });
    // This process is new, so it needs the whole state, not only the last change.
    const emptyState: ControlState = { ...before, shards: [], namespaces: new Map() };
    this.#restart.begin(this.#process.shards, state, before);
    this.#process.leases.reconfigure(state, emptyState, now);
    this.#process.shards.reconfigure(state, emptyState, now);
  }

  #submitInternal(command: Command, retry: boolean): void {
    const basisIndex = this.machine.state.appliedIndex;
    submitOwnCommand(this.#submitter, this.options.ports, { command, basisIndex, retry });
  }

  #fail(reason: string): void {
    this.options.ports.logger.error("fatal error; stopping the node", { reason });
    try {
      this.stop();
    } finally {
      this.options.onFatal(reason);
    }
  }
}
