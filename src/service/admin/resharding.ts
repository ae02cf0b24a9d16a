// Admin requests that relocate data, such as moves, drains and rebalancing. Each method returns an
// operation id once the operation is committed; the leader then runs it.

import { after, type Instant } from "../../base/time.js";
import type { Command, MoveItem } from "../../core/control/commands/command.js";
import { mergeBlocker } from "../../core/control/commands/merges.js";
import { previewDrain } from "../../core/control/leader/placement/drain-plan.js";
import { type PlannedMove, planRebalance } from "../../core/control/leader/placement/rebalance.js";
import type { ControlState, NodeRecord } from "../../core/control/state/control-state.js";
import { type OperationRecord, splitSlotOf } from "../../core/control/state/operation.js";
import { memberOf } from "../../core/control/state/registry.js";
import type { NodeDriver } from "../../driver/node.js";
import { CacheError, invalid } from "../../model/cache-error.js";
import { isNodeId, type NodeId, type ShardId, type Slot, slot } from "../../model/ids.js";
import { limits } from "../../model/limits.js";
import { type Member, replicasOf, type Shard } from "../../model/shard-map.js";
import { DrainCheck } from "../memory/drain-check.js";
import {
  type AdminChangeOptions,
  type AdminService,
  type ChangeResult,
  dryRunResult,
} from "./admin-service.js";
import { flagIfUnconfirmed, type StateAge } from "./control-reader.js";
import { queryNodes } from "./query-nodes.js";
import {
  type ShardReport,
  shardReports,
  transferRequest,
  transferResponse,
} from "./transfer-report.js";

/** The plan of a rebalance. */
export type RebalancePlan = {
  readonly state: ControlState;
  readonly moves: readonly PlannedMove[];
  /** Shard reports from the primaries that responded. */
  readonly reports: ReadonlyMap<ShardId, ShardReport>;
  readonly asOf: StateAge;
};

type MoveRequest = {
  readonly shard: number;
  readonly from: string;
  readonly to: string;
  readonly reason: string;
};

type Respond = (changed: ChangeResult) => void;

/** The timeout for other nodes' reports. */
const reportTimeoutMs = 1000;
const emptyPayload = new Uint8Array(0);

export class Resharding {
  readonly #node: NodeDriver;
  readonly #admin: AdminService;
  readonly #drains: DrainCheck;

  constructor(options: { readonly node: NodeDriver; readonly admin: AdminService }) {
    this.#node = options.node;
    this.#admin = options.admin;
    this.#drains = new DrainCheck(options.node);
    this.#node.calls.serve("transfers", ({ payload, reply }) => {
      const only = payload.length === 0 ? undefined : new Set(transferRequest.decode(payload));
      reply(transferResponse.encode(shardReports(this.#node, only)));
    });
  }

  /** Moves a replica to another node; `from` empty means the primary's. */
  moveShard(request: MoveRequest, options: AdminChangeOptions, respond: Respond): void {
    this.#admin.propose(options, respond, (state) => moveCommand(state, request));
  }

  /** The move that {@link moveShard} would start now, or its refusal. */
  planMove(
    request: MoveRequest,
    deadline: Instant,
    respond: (plan: RebalancePlan | CacheError) => void,
  ): void {
    this.#plan(deadline, respond, (state) => {
      const after = dryRunResult(state, moveCommand(state, request));
      if (after instanceof CacheError) throw after;
      const move = after.state.operations.get(after.result.value);
      return move?.kind === "move" ? [move] : [];
    });
  }

  /** Splits a shard; `at` is the first slot of the new one, undefined means in the middle. */
  splitShard(
    request: {
      readonly shard: number;
      readonly at: number | undefined;
      readonly reason: string;
      readonly isAutomatic?: boolean;
    },
    options: AdminChangeOptions,
    respond: Respond,
  ): void {
    this.#admin.propose(options, respond, (state) => {
      const { id, slots } = shardOf(state, request.shard);
      const at = request.at ?? Math.ceil((slots.lo + slots.hi + 1) / 2);
      const { reason, isAutomatic } = request;
      return { kind: "begin-split", shard: id, at: slot(at), reason, isAutomatic };
    });
  }

  /** Merges two adjacent shards. */
  mergeShards(
    request: { readonly shard: number; readonly other: number; readonly reason: string },
    options: AdminChangeOptions,
    respond: Respond,
  ): void {
    this.#admin.propose(options, respond, (state) => {
      const at = boundaryOf(shardOf(state, request.shard), shardOf(state, request.other), state);
      return { kind: "begin-merge", at, reason: request.reason };
    });
  }

  /** Starts to drain a node. */
  drainNode(
    request: { readonly node: string; readonly reason: string },
    options: AdminChangeOptions,
    respond: Respond,
  ): void {
    this.#drains.query(this.#node.state, request.node as NodeId, (refusal) =>
      this.#admin.propose(options, respond, (state) => drainCommand(state, request, refusal)),
    );
  }

  /** The moves that {@link drainNode} would cause now, or its refusal. */
  planDrain(
    request: { readonly node: string },
    deadline: Instant,
    respond: (plan: RebalancePlan | CacheError) => void,
  ): void {
    const node = request.node as NodeId;
    this.#drains.query(this.#node.state, node, (refusal) =>
      this.#plan(deadline, respond, (state) => {
        const after = dryRunResult(state, drainCommand(state, { node, reason: "" }, refusal));
        if (after instanceof CacheError) throw after;
        return previewDrain(after.state, node);
      }),
    );
  }

  /** Balances the load. With `onto`, only this node is given shards. */
  rebalance(
    request: { readonly onto: string; readonly reason: string },
    options: AdminChangeOptions,
    respond: Respond,
  ): void {
    this.#admin.propose(options, respond, (state) => {
      const items: readonly MoveItem[] = planOf(state, request.onto);
      if (items.length === 0)
        throw new CacheError("CONFLICT", "the cluster is balanced: nothing to move");
      return { kind: "begin-moves", items, together: true, parent: 0, reason: request.reason };
    });
  }

  cancel(
    request: { readonly id: number; readonly reason: string },
    options: AdminChangeOptions,
    respond: Respond,
  ): void {
    this.#admin.change({ kind: "cancel-operation", ...request }, options, respond);
  }

  /**
   * The moves that a rebalance would make now.
   * @param respond receives the plan or an error
   */
  plan(
    request: { readonly onto: string },
    deadline: Instant,
    respond: (plan: RebalancePlan | CacheError) => void,
  ): void {
    this.#plan(deadline, respond, (state) => planOf(state, request.onto));
  }

  #plan(
    deadline: Instant,
    respond: (plan: RebalancePlan | CacheError) => void,
    planMoves: (state: ControlState) => readonly PlannedMove[],
  ): void {
    this.reports(deadline, (state, reports, asOf) => {
      try {
        respond({ state, moves: planMoves(state), reports, asOf });
      } catch (error) {
        if (!(error instanceof CacheError)) throw error;
        respond(flagIfUnconfirmed(error, asOf));
      }
    });
  }

  /**
   * The control state, and the primaries' reports of their shards.
   * @param selectShards the only shards that matter, so that other nodes are not queried; default:
   * all
   */
  reports(
    deadline: Instant,
    respond: (
      state: ControlState,
      reports: ReadonlyMap<ShardId, ShardReport>,
      asOf: StateAge,
    ) => void,
    selectShards?: (state: ControlState) => ReadonlySet<ShardId>,
  ): void {
    this.#admin.read(deadline, (state, asOf) => {
      const only = selectShards?.(state);
      const reports = new Map<ShardId, ShardReport>();
      const take = (all: readonly ShardReport[]): void => {
        for (const one of all) reports.set(one.shard, one);
      };
      take(shardReports(this.#node, only));
      const others = new Set<NodeId>();
      for (const { id, primary } of state.shards) {
        if (primary !== undefined && only?.has(id) !== false) others.add(primary.node);
      }
      others.delete(this.#node.self);
      const request = {
        method: "transfers",
        payload: only === undefined ? emptyPayload : transferRequest.encode([...only]),
        deadline: after(this.#node.options.ports.clock.now(), reportTimeoutMs),
        decode: transferResponse.decode,
      } as const;
      queryNodes(this.#node.calls, [...others], request, {
        onResponse: (_from, response) => take(response),
        done: () => respond(state, reports, asOf),
      });
    });
  }
}

/** The current step of an operation, in a few words. */
export function stepOf(operation: OperationRecord, state: ControlState): string {
  if (operation.kind === "split" && operation.phase === "queued") {
    const shard = state.shards[operation.shard];
    if (splitSlotOf(state.inProgress, shard) !== undefined) return "releasing";
    return shard?.standby === undefined ? "waiting" : "waiting for a backup to catch up";
  }
  if (operation.kind === "merge" && operation.phase === "queued") {
    return mergeBlocker(state, operation) ?? "releasing";
  }
  if (operation.kind !== "move" || operation.phase !== "moving") return operation.phase;
  const shard = state.shards[operation.shard];
  if (shard === undefined) return operation.phase;
  if (shard.joining.some(({ node }) => node === operation.to.node)) return "copying";
  if (shard.pendingOp !== undefined) return "handing over";
  return shard.primary?.node === operation.from.node ? "copied" : "dropping the old copy";
}

function moveCommand(state: ControlState, request: MoveRequest): Command {
  const { shard: number, reason } = request;
  const shard = shardOf(state, number);
  const replicas = replicasOf(shard);
  const from =
    request.from === "" ? shard.primary : replicas.find(({ node }) => node === request.from);
  if (from === undefined) {
    const problem = request.from === "" ? "no primary" : `no replica on "${request.from}"`;
    const holders = replicas.map(({ node }) => node).join(", ") || "nobody";
    throw new CacheError(
      "CONFLICT",
      `shard ${number} has ${problem}; its replicas are on ${holders}`,
    );
  }
  const items = [{ shard: shard.id, from, to: memberOf(nodeOf(state, request.to)) }];
  return { kind: "begin-moves", items, together: false, parent: 0, reason };
}

/** @param refusal the result of the memory check, which an unknown node takes precedence over */
function drainCommand(
  state: ControlState,
  request: { readonly node: string; readonly reason: string },
  refusal: CacheError | undefined,
): Command {
  const node: Member = memberOf(nodeOf(state, request.node));
  if (refusal !== undefined) throw refusal;
  return { kind: "begin-drain", node, reason: request.reason };
}

function shardOf(state: ControlState, number: number): Shard {
  const shard = state.shards[number];
  if (shard !== undefined) return shard;
  const range = `the cluster has shards 0 to ${state.shards.length - 1}`;
  throw new CacheError("NOT_FOUND", `shard ${number} does not exist; ${range}`);
}

/** The first slot of the higher of two adjacent shards. */
function boundaryOf(shard: Shard, other: Shard, { shards }: ControlState): Slot {
  const isAdjacent = ({ slots }: Shard) =>
    slots.lo === shard.slots.hi + 1 || slots.hi + 1 === shard.slots.lo;
  if (isAdjacent(other)) return slot(Math.max(shard.slots.lo, other.slots.lo));
  const neighbours = shards.filter(isAdjacent).map(({ id }) => id);
  const text = `shard ${shard.id} is not adjacent to shard ${other.id}`;
  throw invalid(`${text}; its neighbours: ${neighbours.join(", ") || "none"}`);
}

function planOf(state: ControlState, onto: string): readonly PlannedMove[] {
  const only = onto === "" ? undefined : nodeOf(state, onto);
  if (only !== undefined && only.state !== "ACTIVE") {
    throw new CacheError("CONFLICT", `target node ${only.id} is ${only.state}; it must be ACTIVE`);
  }
  return planRebalance(state, only?.id).slice(0, limits.movesPerRebalanceMax);
}

function nodeOf(state: ControlState, name: string): NodeRecord {
  const record = isNodeId(name) ? state.nodes.get(name) : undefined;
  if (record !== undefined) return record;
  const members = [...state.nodes.values()].filter((node) => node.state !== "GONE");
  const ids = members.map(({ id }) => id).join(", ") || "none";
  throw new CacheError("NOT_FOUND", `node "${name}" does not exist; known nodes: ${ids}`);
}
