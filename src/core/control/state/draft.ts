// A mutable working copy of the control plane's state, which one command edits. It updates the
// version numbers of what changed and limits the length of lists. It is discarded if the command is
// rejected.

import { SortedMap } from "../../../base/sorted-map.js";
import type { ClusterVersion } from "../../../model/cluster-version.js";
import { introducedIn } from "../../../model/feature-versions.js";
import type {
  ConfigVersion,
  MapVersion,
  NamespaceId,
  NodeId,
  ShardId,
} from "../../../model/ids.js";
import { limits } from "../../../model/limits.js";
import type { Settings } from "../../../model/settings.js";
import type { Shard } from "../../../model/shard-map.js";
import type { User, Users } from "../../../model/user.js";
import type {
  ControlState,
  HistoryRow,
  LossRecord,
  NamespaceRecord,
  NodeRecord,
} from "./control-state.js";
import { appendHistory, type HistoryNote, HistoryNotes } from "./history.js";
import {
  type HandOverRecord,
  handOverOf,
  isInProgress,
  type NewOperation,
  type OperationRecord,
  type Operations,
} from "./operation.js";
import { appendBounded, withEntry } from "./ordered.js";

/** The fields that only bootstrap sets. */
export type InitialState = Pick<ControlState, "clusterId" | "settings" | "shards">;

/** A mutable control state, used while applying the command at `index`. */
export class Draft {
  readonly index: number;
  /** The leader's wall clock, for display and for the revocation of certificates. */
  readonly time: number;
  /** The user who submitted the command. */
  readonly #user: string | undefined;
  /** The index that the command's sender had applied. */
  readonly basisIndex: number;
  #state: ControlState;
  #shardsCopy: Shard[] | undefined;
  #mapChanged = false;
  #lastNamespaceId = 0;
  readonly #losses: LossRecord[] = [];
  readonly #notes = new HistoryNotes();

  constructor(
    state: ControlState,
    entry: { index: number; time: number; basisIndex: number; by?: string | undefined },
  ) {
    this.#state = state;
    this.index = entry.index;
    this.time = entry.time;
    this.#user = state.clusterVersion < introducedIn.users ? undefined : entry.by;
    this.basisIndex = entry.basisIndex;
  }

  /** The version whose rules apply to the command. */
  get clusterVersion(): ClusterVersion {
    return this.#state.clusterVersion;
  }

  get settings(): Settings {
    return this.#state.settings;
  }

  get isBootstrapped(): boolean {
    return this.#state.clusterId !== undefined;
  }

  get nodes(): ReadonlyMap<NodeId, NodeRecord> {
    return this.#state.nodes;
  }

  get shards(): readonly Shard[] {
    return this.#shardsCopy ?? this.#state.shards;
  }

  get namespaces(): ReadonlyMap<string, NamespaceRecord> {
    return this.#state.namespaces;
  }

  get operations(): Operations {
    return this.#state.operations;
  }

  get inProgress(): Operations {
    return this.#state.inProgress;
  }

  get history(): readonly HistoryRow[] {
    return this.#state.history;
  }

  get losses(): readonly LossRecord[] {
    return this.#state.losses;
  }

  /** The loss records of this command, which `losses` does not include yet. */
  get addedLosses(): readonly LossRecord[] {
    return this.#losses;
  }

  bootstrapCluster(initial: InitialState): void {
    this.#change(initial);
    this.#mapChanged = true;
  }

  raiseVersion(to: ClusterVersion): void {
    this.#change({ clusterVersion: to });
  }

  changeSettings(settings: Settings): void {
    this.#change({ settings });
  }

  putNode(node: NodeRecord): void {
    this.#change({ nodes: withEntry(this.nodes, node.id, node) });
    this.#mapChanged = true;
  }

  /** Replaces a shard's record; its configVersion becomes this command's index. */
  putShard(shard: Shard): void {
    this.#shardsCopy ??= [...this.#state.shards];
    this.#shardsCopy[shard.id] = { ...shard, configVersion: this.index as ConfigVersion };
    this.#mapChanged = true;
  }

  /** Removes the shard with the highest id, after another shard has taken over its slots. */
  dropLastShard(): void {
    this.#shardsCopy = this.shards.slice(0, -1);
    this.#mapChanged = true;
  }

  /** An id above all earlier ones: the log index, unless a policy has already used that number. */
  nextNamespaceId(): NamespaceId {
    // ⚑ namespace-ids-never-repeat
    const used = Math.max(this.#lastNamespaceId, this.#state.namespaceIdFloor);
    const id = Math.max(this.index, used + 1);
    this.#lastNamespaceId = id;
    if (id > this.index) this.#change({ namespaceIdFloor: id });
    return id as NamespaceId;
  }

  putNamespace(namespace: NamespaceRecord): void {
    const namespaces = SortedMap.of(this.namespaces).with(namespace.name, namespace);
    this.#change({ namespaces });
  }

  dropNamespace(name: string): void {
    this.#change({ namespaces: SortedMap.of(this.namespaces).without(name) });
  }

  get users(): Users {
    return this.#state.users;
  }

  putUser(user: User): void {
    this.#change({ users: SortedMap.of(this.users).with(user.name, user) });
  }

  /** @param certificatesSince the cutoff for a later user of this name */
  dropUser(name: string, certificatesSince: number): void {
    this.#change({ users: SortedMap.of(this.users).without(name) });
    if (this.clusterVersion < introducedIn.deletedUsers) return;
    const rows = this.#state.deletedUsers.filter((one) => one.name !== name);
    const at = rows.findLastIndex((one) => one.certificatesSince <= certificatesSince) + 1;
    rows.splice(at, 0, { name, certificatesSince });
    this.#change({ deletedUsers: rows.slice(-limits.usersMax) });
  }

  /** A new user's certificate cutoff. The earliest of a full list covers all that were dropped. */
  inheritedCutoff(name: string): number {
    const rows = this.#state.deletedUsers;
    const floor = rows.length < limits.usersMax ? undefined : rows[0];
    return (rows.find((one) => one.name === name) ?? floor)?.certificatesSince ?? 0;
  }

  /** Adds an operation that begins now. Returns its id. */
  beginOperation(operation: NewOperation): number {
    const id = this.#state.operationsBegun + 1;
    this.#change({ operationsBegun: id });
    this.putOperation({ ...operation, id, beganAt: this.index, endedAt: undefined, outcome: "" });
    return id;
  }

  /** Adds an operation or replaces its record. */
  putOperation(operation: OperationRecord): void {
    const { id } = operation;
    const inProgress = SortedMap.of(this.inProgress);
    this.#change({
      operations: SortedMap.of(this.operations).with(id, operation),
      inProgress: isInProgress(operation) ? inProgress.with(id, operation) : inProgress.without(id),
    });
  }

  /** Ends the shard's handover, if one is in flight; the caller clears the shard's pendingOp. */
  endHandOver(shard: Shard, phase: "done" | "aborted" | "superseded", outcome = ""): void {
    const operation = this.handOverOf(shard);
    if (operation === undefined) return;
    this.putOperation({ ...operation, phase, outcome, endedAt: this.index });
  }

  handOverOf(shard: Shard): HandOverRecord | undefined {
    return handOverOf(this.operations, shard);
  }

  addLoss(loss: LossRecord): void {
    if (this.clusterVersion < introducedIn.lossTimes) {
      this.#losses.push(loss);
      return;
    }
    // A shard that has lost its backlog reports none, which soon clears the flag.
    const backlogs = [...this.namespaces.values()].flatMap((one) =>
      one.mayHaveBacklog ? one.name : [],
    );
    this.#losses.push({ ...loss, time: this.time, ...(backlogs.length > 0 && { backlogs }) });
  }

  replaceLoss(index: number, loss: LossRecord): void {
    this.#change({ losses: this.losses.with(index, loss) });
  }

  record(note: HistoryNote): void {
    this.#notes.add(note);
  }

  shard(id: ShardId): Shard | undefined {
    return this.shards[id];
  }

  /** The state with all changes made. */
  finish(): ControlState {
    const rows = this.#notes.rows({ index: this.index, time: this.time, by: this.#user });
    return {
      ...this.#state,
      appliedIndex: this.index,
      mapVersion: this.#mapChanged ? (this.index as MapVersion) : this.#state.mapVersion,
      shards: this.shards,
      operations: pruneOperations(this.operations, this.inProgress),
      losses: appendBounded(this.losses, this.#losses, limits.lossRowsMax),
      history:
        this.clusterVersion < introducedIn.historyRetention
          ? appendBounded(this.#state.history, rows, limits.historyRowsMax)
          : appendHistory(this.#state.history, rows),
    };
  }

  #change(change: Partial<ControlState>): void {
    this.#state = { ...this.#state, ...change };
  }
}

/**
 * Removes the operations that ended first, beyond the limit. Operations in progress stay, as do
 * their child moves, which record their progress.
 */
function pruneOperations(operations: Operations, inProgress: Operations): Operations {
  if (operations.size - inProgress.size <= limits.operationRowsMax) return operations;
  const ended = [...operations.values()]
    .filter((one) => !isInProgress(one) && !(one.kind === "move" && inProgress.has(one.parent)))
    .sort((a, b) => (a.endedAt ?? 0) - (b.endedAt ?? 0));
  const surplus = ended.length - limits.operationRowsMax;
  if (surplus <= 0) return operations;
  const oldest = ended.slice(0, surplus);
  return oldest.reduce((rest, { id }) => rest.without(id), SortedMap.of(operations));
}
