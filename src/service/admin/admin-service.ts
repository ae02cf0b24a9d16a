// The admin service: cluster status, linearizable reads of the control state, and changes, which
// return once committed and applied locally.

import { after, type Instant } from "../../base/time.js";
import { applyCommand } from "../../core/control/commands/apply.js";
import {
  automaticBytesMin,
  budgetSites,
  hasUnevenMemory,
  largestFittingSize,
  unevenMemoryText,
} from "../../core/control/commands/budget.js";
import type {
  Command,
  CommandResult,
  DeleteNamespace,
  FlushNamespace,
  SetNamespace,
} from "../../core/control/commands/command.js";
import { grantsIn } from "../../core/control/commands/users.js";
import type { ControlState, NamespaceRecord } from "../../core/control/state/control-state.js";
import { totalReplicas } from "../../core/control/state/sites.js";
import type { NodeDriver } from "../../driver/node.js";
import { type ControlPlaneRequest, requestText } from "../../driver/raft/voter-changes.js";
import { unknownNamespace } from "../../driver/shard/refusals.js";
import { CacheError } from "../../model/cache-error.js";
import { supportedVersions, versionRequiredError } from "../../model/cluster-version.js";
import { isNodeId, type NodeId, type ShardId } from "../../model/ids.js";
import {
  deletionRisk,
  flushRisk,
  type Risk,
  settingsRisk,
  waivesLoss,
} from "../../model/item-loss.js";
import type { LinkHealth } from "../../model/links.js";
import {
  findUnsupportedSetting,
  type NamespaceConfig,
  newNamespaceConfig,
} from "../../model/namespace-config.js";
import {
  includesField,
  namespaceNameProblem,
  parseNamespaceAssignments,
  withDefaultSize,
} from "../../model/namespace-schema.js";
import { roleVersionError } from "../../model/user.js";
import { reportedReturns } from "./awaited-nodes.js";
import { ControlReader, flagIfUnconfirmed, type StateAge } from "./control-reader.js";
import { DelayMeter } from "./delay-meter.js";
import { type NodeReport, nodeReport, nodeReportRequest } from "./node-report.js";
import { queryNodes } from "./query-nodes.js";
import { readReplicaBuilds } from "./read-replica-builds.js";
import { Waiters } from "./waiters.js";

/** The result of a change: committed, or failed with an error. */
export type ChangeResult =
  | { readonly ok: true; readonly result: Extract<CommandResult, { ok: true }> }
  | { readonly ok: false; readonly error: CacheError };

/** Identifies a change; see admin.proto. */
export type AdminChangeOptions = {
  /** If empty, this node generates an id. */
  readonly requestId: string;
  /** 0 means the last index that this node has applied. */
  readonly basisIndex: number;
  readonly deadline: Instant;
  /** The requesting user, recorded in the history; undefined if anonymous. */
  readonly by?: string | undefined;
  /** Responds as usual, but changes nothing. The result's index is 0. */
  readonly dryRun?: boolean;
  /** Whether irreplaceable data may be lost; undefined if the caller does not know this option. */
  readonly acceptLoss?: boolean | undefined;
};

/** Fields of a namespace to be set. */
type SetRequest = {
  readonly name: string;
  readonly config: Readonly<Record<string, string>>;
  /** 0 means any. */
  readonly expectVersion: number;
};

/** `answered` is final under any leader; `refused` is final only if the state is current. */
type PlannedSet =
  | { readonly kind: "change"; readonly command: SetNamespace }
  | { readonly kind: "answered"; readonly changed: ChangeResult }
  | { readonly kind: "refused"; readonly error: CacheError };

/** The cluster's status as collected by one node. */
export type StatusReport = {
  readonly state: ControlState;
  readonly leader: NodeId | undefined;
  readonly term: number;
  /** Reports from the responding nodes. The others count as down. */
  readonly reports: ReadonlyMap<NodeId, NodeReport>;
  /** Shards that are served, according to their primaries. */
  readonly serving: ReadonlySet<ShardId>;
  /** The control plane's voters. */
  readonly voters: readonly NodeId[];
  /** Voters whose votes are lost. */
  readonly lostVotes: readonly NodeId[];
  readonly identityProblem?: string | undefined;
  readonly asOf: StateAge;
};

export type AdminServiceOptions = {
  readonly node: NodeDriver;
  readonly pid: number;
  readonly links?: () => readonly LinkHealth[];
  /**
   * Returns whether a namespace has any key. If absent, the caller that changes `one_slot` must
   * check this.
   */
  readonly hasKeys?: (
    namespace: string,
    deadline: Instant,
    respond: (response: boolean | CacheError) => void,
  ) => void;
  /** If absent, the caller must check that a change loses nothing. */
  readonly checkLoss?: (
    risks: readonly Risk[],
    options: AdminChangeOptions,
    done: (refusal: CacheError | undefined) => void,
  ) => void;
};

/** The timeout for other nodes' reports. */
const reportTimeoutMs = 1000;

export class AdminService {
  readonly delays = new DelayMeter();
  readonly #node: NodeDriver;
  readonly #pid: number;
  readonly #hasKeys: AdminServiceOptions["hasKeys"];
  readonly #checkLoss: AdminServiceOptions["checkLoss"];
  readonly #links: AdminServiceOptions["links"];
  readonly #waiters = new Waiters();
  readonly #reader: ControlReader;

  constructor(options: AdminServiceOptions) {
    this.#node = options.node;
    this.#hasKeys = options.hasKeys;
    this.#checkLoss = options.checkLoss;
    this.#links = options.links;
    this.#pid = options.pid;
    this.#node.calls.serve("status", ({ reply }) => {
      reply(nodeReport.encode(this.localReport()));
    });
    this.#reader = new ControlReader(this.#node, this.#waiters);
    this.#node.onProgress(() => this.#waiters.check());
    this.#node.onTick(
      (now) => this.#waiters.expire(now),
      () => !this.#waiters.isEmpty,
    );
    this.#node.onTick((now, lateMs) => {
      this.delays.tick(now, lateMs, this.#node.leasedShards(now, 0)?.throttles.delayMs(now) ?? 0);
    });
    this.#node.onStop(() => this.#waiters.stop());
  }

  localReport(): NodeReport {
    const { role, term, leader } = this.#node.raftStatus();
    const bytesUsed = this.#node.options.engine.bytesUsed();
    const { problem, journalFiles } = this.#node.disk;
    const now = this.#node.options.ports.clock.now();
    return {
      pid: this.#pid,
      disk: { problem, setAside: journalFiles.listSetAside() },
      role,
      term,
      leader,
      bytesUsed,
      delays: this.delays.report(),
      links: this.#links?.(),
      warnings: warningsOf(this.#node),
      serving: this.#node.servingShards(),
      returns: reportedReturns(this.#node, now),
      coldStarts: Array.from(this.#node.asLeader.coldStartDeadlines, ([shard, at]) => ({
        shard,
        inMs: Math.max(0, Math.ceil(at - now)),
      })),
    };
  }

  /** Combines the control state with reports from all nodes. Responds within about a second. */
  status(respond: (status: StatusReport) => void): void {
    const deadline = after(this.#node.options.ports.clock.now(), reportTimeoutMs);
    const reports = new Map<NodeId, NodeReport>([[this.#node.self, this.localReport()]]);
    const others = this.#knownNodes().filter((id) => id !== this.#node.self);
    const request = {
      method: "status",
      payload: nodeReportRequest,
      deadline,
      decode: nodeReport.decode,
    } as const;
    let asOf: StateAge | undefined;
    let hasResponded = false;
    const finish = (): void => {
      if (hasResponded && asOf !== undefined) respond(this.#statusOf(reports, asOf));
    };
    queryNodes(this.#node.calls, others, request, {
      onResponse: (from, report) => reports.set(from, report),
      done: () => {
        hasResponded = true;
        finish();
      },
    });
    this.#reader.read(deadline, (_state, stateAge) => {
      asOf = stateAge;
      finish();
    });
  }

  /** Waits until everything committed so far is applied here; only briefly without a leader. */
  read(deadline: Instant, respond: (state: ControlState, asOf: StateAge) => void): void {
    this.#reader.read(deadline, respond);
  }

  /** Calls back once an entry is applied here, or at the deadline. */
  whenApplied(index: number, deadline: Instant, done: () => void): void {
    this.#reader.whenApplied(index, deadline, done);
  }

  /** Proposes a command and waits until it is applied here. */
  change(
    command: Command,
    options: AdminChangeOptions,
    respond: (changed: ChangeResult) => void,
  ): void {
    const error = roleVersionError(grantsIn(command), this.#node.state.clusterVersion);
    if (error !== undefined) {
      respond({ ok: false, error });
      return;
    }
    if (options.dryRun === true) {
      this.#dryRun(command, options.deadline, respond);
      return;
    }
    const requestId = options.requestId || this.#node.options.ports.identity.unique();
    const basis = options.basisIndex === 0 ? {} : { basisIndex: options.basisIndex };
    const submission = { requestId, deadline: options.deadline, by: options.by, ...basis };
    this.#node.submit(command, submission, (submitted) => {
      if (!submitted.ok) {
        respond(submitted);
        return;
      }
      const { result } = submitted;
      if (!result.ok) {
        respond(refusedChange(result.code, withHint(result, command, this.#node.state)));
        return;
      }
      this.#reader.whenApplied(result.index, options.deadline, () => respond({ ok: true, result }));
    });
  }

  /**
   * Changes the control plane's voters or leader; see {@link VoterChanges}.
   * @param by the requesting user, recorded in the history
   */
  changeVoters(
    request: ControlPlaneRequest,
    deadline: Instant,
    respond: (error: CacheError | undefined) => void,
    by?: string,
  ): void {
    this.#node.voters.request(request, deadline, (error) => {
      respond(error);
      if (error !== undefined || by === undefined) return;
      // The change has been accepted, so neither a delay nor a failure here may fail the request.
      const command: Command = { kind: "note-request", reason: requestText(request) };
      this.change(command, { requestId: "", basisIndex: 0, deadline, by }, () => undefined);
    });
  }

  /** Creates a namespace from assignments by field name. */
  createNamespace(
    request: { readonly name: string; readonly config: Readonly<Record<string, string>> },
    options: AdminChangeOptions,
    respond: (changed: ChangeResult) => void,
  ): void {
    const problem = namespaceNameProblem(request.name);
    const { settings } = this.#node.state;
    const given = withDefaultSize(request.config);
    let parsed = this.#configOf(given, newNamespaceConfig);
    if (settings.oneSlotDatabases && parsed.ok && parsed.config.redisDb > 0) {
      // This is only a default, and a namespace with an origin cannot have it.
      const inOneSlot = this.#configOf(given, { ...newNamespaceConfig, oneSlot: true });
      if (inOneSlot.ok) parsed = inOneSlot;
    }
    if (problem !== undefined) respond(refusedChange("INVALID_ARGUMENT", problem));
    else if (!parsed.ok) respond(parsed);
    else {
      const { config } = parsed;
      this.change({ kind: "create-namespace", name: request.name, config }, options, respond);
    }
  }

  /** Changes only the named fields of a namespace's config. */
  setNamespace(
    request: SetRequest,
    options: AdminChangeOptions,
    respond: (changed: ChangeResult) => void,
  ): void {
    // A leader that has applied its whole log needs no read barrier: any entry that it lacks would
    // precede this change in the log, and make its version check fail.
    if (this.#node.isUpToDate) {
      const planned = this.#planOf(request, options.requestId, this.#node.state);
      if (planned.kind === "change") {
        this.#setIfAllowed(planned.command, options, respond);
        return;
      }
    }
    this.read(options.deadline, (state, asOf) => {
      const planned = this.#planOf(request, options.requestId, state);
      if (planned.kind === "change") this.#setIfAllowed(planned.command, options, respond);
      else if (planned.kind === "answered") respond(planned.changed);
      else respond({ ok: false, error: flagIfUnconfirmed(planned.error, asOf) });
    });
  }

  /** Rejects a change of `one_slot` if the namespace has keys, since keys cannot change slots. */
  #setIfAllowed(
    command: SetNamespace,
    options: AdminChangeOptions,
    respond: (changed: ChangeResult) => void,
  ): void {
    const { name, config } = command;
    const current = this.#node.state.namespaces.get(name);
    if (config.oneSlot === (current?.config ?? config).oneSlot || this.#hasKeys === undefined) {
      this.#changeUnlessLoss(command, current && settingsRisk(current, config), options, respond);
      return;
    }
    this.#hasKeys(name, options.deadline, (response) => {
      if (response instanceof CacheError) respond({ ok: false, error: response });
      else if (!response) this.change(command, options, respond);
      else {
        const text = `namespace ${name} has keys, which cannot move to other slots`;
        const advice = `create another one, or delete its keys (cachectl namespace flush ${name})`;
        respond(refusedChange("CONFLICT", `one_slot: ${text}; ${advice}`));
      }
    });
  }

  /** Flushes or deletes a namespace, unless that loses data without the caller's acceptance. */
  emptyNamespace(
    command: FlushNamespace | DeleteNamespace,
    options: AdminChangeOptions,
    respond: (changed: ChangeResult) => void,
  ): void {
    if (options.acceptLoss === true) {
      this.change(command, options, respond);
      return;
    }
    this.read(options.deadline, (state, { confirmed }) => {
      const previous = earlierResultOf(state, options.requestId);
      const record = state.namespaces.get(command.name);
      const riskOf = command.kind === "flush-namespace" ? flushRisk : deletionRisk;
      if (previous !== undefined) respond(previous);
      // Outdated settings could make an unevictable namespace look like a cache.
      else if (!confirmed) respond(refusedChange("NO_LEADER", "no Raft leader is reachable"));
      else this.#changeUnlessLoss(command, record && riskOf(record), options, respond);
    });
  }

  #changeUnlessLoss(
    command: Command,
    risk: Risk | undefined,
    options: AdminChangeOptions,
    respond: (changed: ChangeResult) => void,
  ): void {
    const { state } = this.#node;
    if (risk === undefined || this.#checkLoss === undefined || waivesLoss(options, state)) {
      this.change(command, options, respond);
      return;
    }
    // ⚑ loss-needs-acceptance
    this.#checkLoss([risk], options, (refusal) => {
      if (refusal === undefined) {
        this.change(command, options, respond);
        return;
      }
      // Nobody should accept a loss for a request that fails anyway.
      const trial = dryRunResult(state, command);
      respond({ ok: false, error: trial instanceof CacheError ? trial : refusal });
    });
  }

  /** Reads the state, builds a command from it, and proposes the command. */
  propose(
    options: AdminChangeOptions,
    respond: (changed: ChangeResult) => void,
    build: (state: ControlState) => Command,
  ): void {
    this.read(options.deadline, (state, asOf) => {
      const previous = earlierResultOf(state, options.requestId);
      if (previous !== undefined) {
        respond(previous);
        return;
      }
      let command: Command;
      try {
        command = build(state);
      } catch (error) {
        if (!(error instanceof CacheError)) throw error;
        respond({ ok: false, error: flagIfUnconfirmed(error, asOf) });
        return;
      }
      this.change(command, options, respond);
    });
  }

  /** Plans a namespace update against the given state. */
  #planOf(request: SetRequest, requestId: string, state: ControlState): PlannedSet {
    const changed = earlierResultOf(state, requestId);
    if (changed !== undefined) return { kind: "answered", changed };
    const { name } = request;
    const current = state.namespaces.get(name);
    if (current === undefined) return { kind: "refused", error: unknownNamespace(name) };
    const parsed = this.#configOf(request.config, current.config);
    if (!parsed.ok) return { kind: "answered", changed: parsed };
    // Fields that are not named keep the values read here, so the change must apply to exactly this
    // version.
    const expectVersion = current.version;
    if (request.expectVersion !== 0 && request.expectVersion !== expectVersion) {
      const actual = `the settings of namespace ${name} are at version ${expectVersion}`;
      const error = new CacheError(
        "CONFLICT",
        `${actual}, not the expected ${request.expectVersion}`,
      );
      return { kind: "refused", error };
    }
    const { config } = parsed;
    const setsReadMode = includesField("read_mode", Object.keys(request.config));
    const command = { kind: "set-namespace", name, config, expectVersion, setsReadMode } as const;
    return { kind: "change", command };
  }

  /** Applies assignments to `base`. Fails if the cluster version cannot store the result. */
  #configOf(
    assignments: Readonly<Record<string, string>>,
    base: NamespaceConfig,
  ): { ok: true; config: NamespaceConfig } | { ok: false; error: CacheError } {
    const list = Object.entries(assignments).map(([field, value]) => `${field}=${value}`);
    const parsed = parseNamespaceAssignments(list, base);
    if (!parsed.ok) return refusedChange("INVALID_ARGUMENT", parsed.problems.join("; "));
    // The applied state is older while the node replays its log.
    const present = Math.max(this.#node.state.clusterVersion, supportedVersions.oldest);
    const tooNew = findUnsupportedSetting(parsed.config, present);
    if (tooNew === undefined) return parsed;
    const error = versionRequiredError(tooNew.what, { needed: tooNew.needed, present });
    return { ok: false, error };
  }

  /** Hands a shard over to another in-sync replica and waits for completion. */
  failoverShard(
    request: {
      readonly shard: number;
      readonly to: string;
      readonly reason: string;
      /** See `hand-over-shard`. */
      readonly relieves?: boolean;
    },
    options: AdminChangeOptions,
    respond: (changed: ChangeResult) => void,
  ): void {
    const { shard, to, reason, relieves } = request;
    if (to !== "" && !isNodeId(to)) {
      respond(refusedChange("NOT_FOUND", `node "${to}" does not exist`));
      return;
    }
    const command = {
      kind: "hand-over-shard",
      shard: shard as ShardId,
      to: to === "" ? undefined : to,
      reason,
      relieves,
    } as const;
    this.change(command, options, (changed) => {
      if (!changed.ok) respond(changed);
      else this.#awaitOperation(changed, options.deadline, respond);
    });
  }

  /**
   * Waits until every shard's primary runs at least this version. A deleted namespace counts as
   * effective, but one that this node does not know yet does not: a version is the index of its log
   * entry.
   */
  waitEffective(
    request: { readonly name: string; readonly version: number },
    deadline: Instant,
    respond: (result: { effective: boolean; version: number }) => void,
  ): void {
    const record = (): NamespaceRecord | undefined => this.#node.state.namespaces.get(request.name);
    const isEffective = (): boolean => {
      // ⚑ effective-once-known
      if (this.#node.state.appliedIndex < request.version) return false;
      const current = record();
      return current === undefined || current.effectiveVersion >= request.version;
    };
    this.#waiters.wait(isEffective, deadline, (effective) => {
      respond({ effective, version: record()?.effectiveVersion ?? request.version });
    });
  }

  /** Voters whose data directory was replaced, as this node sees them. */
  get lostVotes(): readonly NodeId[] {
    return this.#node.lostVotes;
  }

  /** Applies the command to a copy of the state, to see its result. */
  #dryRun(command: Command, deadline: Instant, respond: (changed: ChangeResult) => void): void {
    this.read(deadline, (state, asOf) => {
      const after = dryRunResult(state, command);
      if (after instanceof CacheError)
        respond({ ok: false, error: flagIfUnconfirmed(after, asOf) });
      else respond({ ok: true, result: { ...after.result, index: 0, value: 0 } });
    });
  }

  #awaitOperation(
    changed: Extract<ChangeResult, { ok: true }>,
    deadline: Instant,
    respond: (changed: ChangeResult) => void,
  ): void {
    const phase = (): string | undefined =>
      this.#node.state.operations.get(changed.result.value)?.phase;
    // An unknown operation has ended long ago, or has not started on this node yet.
    const { index } = changed.result;
    const isFinished = (): boolean =>
      this.#node.state.appliedIndex >= index && phase() !== "releasing";
    this.#waiters.wait(isFinished, deadline, (inTime) => {
      const last = phase();
      if (inTime && (last === "done" || last === undefined)) respond(changed);
      else if (inTime) {
        const cause = this.#node.state.operations.get(changed.result.value)?.outcome;
        respond(refusedChange("CONFLICT", `the handover was ${last}${cause ? `: ${cause}` : ""}`));
      } else {
        const message = "timed out waiting for the handover; see `cachectl status`";
        respond({ ok: false, error: new CacheError("INDETERMINATE", message) });
      }
    });
  }

  #knownNodes(): NodeId[] {
    const registered = [...this.#node.state.nodes.values()]
      .filter((node) => node.state !== "GONE")
      .map((node) => node.id);
    const voters = this.#node.raftStatus().membership.voters.map((voter) => voter.id);
    return [...new Set([...registered, ...voters])].sort();
  }

  #statusOf(reports: ReadonlyMap<NodeId, NodeReport>, asOf: StateAge): StatusReport {
    const { state, lostVotes, identityProblem } = this.#node;
    const serving = new Set<ShardId>();
    for (const [node, report] of reports) {
      for (const shard of report.serving) {
        if (state.shards[shard]?.primary?.node === node) serving.add(shard);
      }
    }
    const { term, leader, membership } = this.#node.raftStatus();
    const voters = membership.voters.map(({ id }) => id);
    const liveLeader = leader !== undefined && reports.has(leader) ? leader : undefined;
    return {
      state,
      leader: liveLeader,
      term,
      reports,
      serving,
      voters,
      lostVotes,
      identityProblem,
      asOf,
    };
  }
}

/** What the node reports besides problems. None of it makes the cluster unhealthy. */
function warningsOf(node: NodeDriver): string[] {
  const raised = node.warnings.list().map(({ text }) => text);
  // The warning about overwritten voters applies until the log supplies the right ones.
  const lacksVoters = node.raftStatus().membership.voters.length === 0;
  const atStart = lacksVoters ? node.options.start.warnings : [];
  return raised.concat(
    atStart.map((text) => `${node.self}: ${text}`),
    readReplicaBuilds(node) ?? [],
  );
}

/**
 * The result of a request that was applied before. A change that depends on what it reads must
 * check this first, since the state may already contain its own effect.
 */
export function earlierResultOf(state: ControlState, requestId: string): ChangeResult | undefined {
  const result = state.requests.get(requestId)?.result;
  if (result === undefined) return undefined;
  return result.ok ? { ok: true, result } : refusedChange(result.code, result.message);
}

/** Makes the rejection actionable: for a budget that does not fit, adds the largest that would. */
function withHint(
  { code, message }: Extract<CommandResult, { ok: false }>,
  command: Command,
  state: ControlState,
): string {
  const isBudget = command.kind === "create-namespace" || command.kind === "set-namespace";
  if (code !== "BUDGET_EXCEEDED") return message;
  // The message is part of the replicated state, so all releases must compute it identically.
  const sizes = /(need|have) (\d+)(?: bytes)?/g;
  if (!isBudget || message.startsWith("one_slot"))
    return message.replace(sizes, (_, verb, bytes) => `${verb} ${mibText(+bytes)}`);
  const { name, config } = command;
  const uneven = hasUnevenMemory(state) ? `, and ${unevenMemoryText}` : "";
  const replicas = `the replication factor is ${totalReplicas(budgetSites(state))}${uneven}`;
  const availableBytes = largestFittingSize(name, state);
  const max =
    availableBytes === 0
      ? "no memory is left"
      : `at most max_bytes=${mibText(availableBytes)} fits`;
  if (config.maxBytesPct > 0) {
    const need = `max_bytes=auto of ${name} needs a pool of ${mibText(automaticBytesMin)}`;
    const fix = "raise the nodes' --memory, or lower a fixed max_bytes";
    return `${need}, which does not fit: ${max} (${replicas}); ${fix}`;
  }
  const requested = `max_bytes=${mibText(config.maxBytes)} of ${name}`;
  const why = "does not fit into the memory that the other namespaces leave";
  return `${requested} ${why}: ${max} (${replicas})`;
}

/** The state and result that a command would produce as the next entry, or its refusal. */
export function dryRunResult(
  before: ControlState,
  command: Command,
): { state: ControlState; result: Extract<CommandResult, { ok: true }> } | CacheError {
  const basisIndex = before.appliedIndex;
  const logged = { requestId: undefined, basisIndex, at: 0, command };
  const { state, result } = applyCommand(before, basisIndex + 1, logged);
  if (result.ok) return { state, result };
  return new CacheError(result.code, withHint(result, command, before));
}

function mibText(bytes: number): string {
  return `${Math.ceil(bytes / 2 ** 20)}mb`;
}

export function refusedChange(
  code: ConstructorParameters<typeof CacheError>[0],
  message: string,
): { ok: false; error: CacheError } {
  return { ok: false, error: new CacheError(code, message) };
}
