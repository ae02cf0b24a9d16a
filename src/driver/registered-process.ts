// The parts of a node that exist only while its process is registered with the control plane: its
// replicas and its lease.

import { Random } from "../base/random.js";
import type { Instant } from "../base/time.js";
import type { Command } from "../core/control/commands/command.js";
import type { LeaseMessage } from "../core/control/lease/message.js";
import { Origins } from "../core/control/origin/origins.js";
import type { ControlState } from "../core/control/state/control-state.js";
import type { NodeId, Term } from "../model/ids.js";
import type { Member } from "../model/shard-map.js";
import { AgeDriver } from "./age-driver.js";
import type { Background } from "./background.js";
import { DiskFailover } from "./disk-failover.js";
import type { DiskWatch } from "./disk-watch.js";
import type { HotKeys } from "./hot-keys/hot-keys.js";
import { IndirectProbeDriver } from "./indirect-probe-driver.js";
import type { ErrorReporter } from "./internal-errors.js";
import { Interruptions } from "./interruptions.js";
import { LeaseDriver } from "./lease-driver.js";
import type { NodeOptions } from "./node-options.js";
import type { NodeWarnings } from "./node-warnings.js";
import type { PeerCalls } from "./peer-calls.js";
import { RegionWatch } from "./region-watch.js";
import type { CdcTargets } from "./shard/cdc-targets.js";
import { EpochRenewals } from "./shard/epoch-renewals.js";
import { positionReports } from "./shard/leader-reports.js";
import { LeaderRequests } from "./shard/leader-requests.js";
import { LockGuard } from "./shard/lock-guard.js";
import { NoteCalls } from "./shard/note-calls.js";
import type { OpenRounds } from "./shard/open-rounds.js";
import { OutcomeExpiry } from "./shard/outcome-expiry.js";
import { PermitRelease } from "./shard/permit-release.js";
import { ResultTransfer } from "./shard/result-transfer.js";
import { ShardTable } from "./shard/shard-table.js";
import { StandbyPromotions } from "./shard/standby-promotions.js";
import { defaultPace, Verifier } from "./shard/verifier.js";
import { SilentBackups } from "./silent-backups.js";
import type { VoterClocks } from "./voter-clocks.js";

export type RegisteredProcess = {
  readonly member: Member;
  readonly shards: ShardTable;
  readonly leases: LeaseDriver;
  readonly interruptions: Interruptions;
  readonly requests: LeaderRequests;
  readonly standbys: StandbyPromotions;
  /** Periodic work, such as verifying replicas, and bounding counters and tables. */
  readonly upkeep: readonly { tick(now: Instant): void }[];
  readonly verifier: Verifier;
  readonly ages: AgeDriver;
  readonly regions: RegionWatch;
  readonly origins: Origins;
  readonly permitRelease: PermitRelease;
  readonly probe: IndirectProbeDriver;
};

export type ProcessEnvironment = {
  readonly options: NodeOptions;
  readonly hotKeys: HotKeys;
  readonly openRounds: OpenRounds;
  readonly cdcTargets: CdcTargets;
  readonly background: Background;
  readonly disk: DiskWatch;
  readonly clocks: VoterClocks;
  readonly calls: PeerCalls;
  readonly state: () => ControlState;
  readonly leader: () => NodeId | undefined;
  readonly raftTerm: () => Term;
  readonly errors: ErrorReporter;
  readonly warnings: NodeWarnings;
  readonly voters: () => readonly NodeId[];
  readonly submit: (command: Command, retry: boolean) => void;
  readonly send: (to: NodeId, message: LeaseMessage) => void;
  readonly wake: () => void;
};

/** Creates the parts of a newly registered process. */
// tidy: wiring, it only connects the parts of a process
export function openProcess(member: Member, node: ProcessEnvironment): RegisteredProcess {
  const { options, calls, hotKeys, state, leader, raftTerm, voters, submit, send, wake } = node;
  const { clock, timers, transport, logger, metrics } = options.ports;
  const origins = new Origins(new Random(options.seed));
  const permitRelease = new PermitRelease({ self: member.node, calls, clock, origins, wake });
  const trustsOutages = options.trustsOutages === true;
  const tuning = options.replicationTuning;
  const notes = new NoteCalls({ self: member, calls, clock, state, tuning });
  const shards: ShardTable = new ShardTable({
    notes,
    errors: node.errors,
    warnings: node.warnings,
    background: node.background,
    origins,
    permitRelease,
    locks: new LockGuard({ clock, timers, logger, state, submit }),
    journal: {
      files: node.disk.journalFiles,
      storeId: options.self.storeId,
      pace: options.journalPace,
      clocks: node.clocks,
    },
    state,
    self: member,
    engine: options.engine,
    stepRunner: options.ports.stepRunner,
    checkpoints: options.ports.checkpoints,
    memoryBytes: options.memoryBytes,
    trustsOutages,
    replicationTuning: options.replicationTuning,
    simulatedAge: options.simulatedAge,
    hotKeys,
    openRounds: node.openRounds,
    cdcTargets: node.cdcTargets,
    transport,
    clock,
    timers,
    logger,
    metrics,
    hasLease: (shard, epoch) => leases.hasLease(shard, epoch),
    isTakeoverWaitOver: (shard, epoch) => leases.isTakeoverWaitOver(shard, epoch),
    mapVersion: () => state().mapVersion,
    confirmedRecently: () => leases.confirmedRecently(),
    submit,
    onUpdate: () => leases.expedite(),
    wake,
  });
  const { disk } = node;
  disk.journals = shards.journals;
  const own = { self: member, disk, holdsLease: (): boolean => leases.isHeld() };
  const failover = new DiskFailover({ ...options.ports, ...own, calls, state, voters });
  const leases: LeaseDriver = new LeaseDriver({
    isMuted: (now) => failover.withholdsHeartbeats(now),
    hasFailedVerification: () => verifier.hasFindings,
    self: member,
    clock,
    logger,
    metrics,
    state,
    shards: () => shards,
    silentBackups: new SilentBackups({ self: member, calls, transport, state }),
    origins,
    leader,
    raftTerm,
    send,
  });
  const results = new ResultTransfer(shards.retained, calls, clock);
  const requests = new LeaderRequests({
    onRelease: (shard) => results.send(shard),
    holds: shards.holds,
    clock,
    shard: (id) => shards.get(id),
    isTakeoverWaitOver: (shard, epoch) => leases.isTakeoverWaitOver(shard, epoch),
  });
  const standbys = new StandbyPromotions({
    self: member,
    clock,
    timers,
    background: node.background,
    notes,
    state,
    shard: (id) => (shards.isSealed ? undefined : shards.get(id)),
    submit: (command) => submit(command, false),
    wake,
  });
  const regions = new RegionWatch({ self: member.node, state, voters, logger });
  const ages = new AgeDriver({ self: member, clock, calls, state, shards, regions, wake });
  const probe = new IndirectProbeDriver({ self: member, calls, send });
  const verifier: Verifier = new Verifier({
    ...options.ports,
    shards,
    state,
    pace: options.verificationPace ?? defaultPace,
    random: new Random(options.seed),
    background: node.background,
    warnings: node.warnings,
  });
  const upkeep = [
    verifier,
    notes,
    new EpochRenewals(shards, (command) => submit(command, false)),
    new OutcomeExpiry(shards, options.dedupeBytesMax),
  ];
  const interruptions = new Interruptions({ ...own, clock, state, shards, trustsOutages });
  return {
    member,
    shards,
    leases,
    interruptions,
    requests,
    standbys,
    upkeep,
    verifier,
    ages,
    regions,
    origins,
    permitRelease,
    probe,
  };
}

/** Reports the replication positions that the leader requested. */
export function positionResponse(
  { member, shards }: RegisteredProcess,
  { term, round, shards: requested }: Extract<LeaseMessage, { kind: "position-query" }>,
): LeaseMessage {
  const { incarnation } = member;
  return {
    kind: "position-answer",
    term,
    round,
    incarnation,
    answers: positionReports(shards, requested),
  };
}
