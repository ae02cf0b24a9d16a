// The commands that register, unfence, drain and remove nodes (PROTOCOL §2). A registration
// supersedes the node's previous incarnation.

import { introducedIn } from "../../../model/feature-versions.js";
import { type Incarnation, isNodeId } from "../../../model/ids.js";
import { limits } from "../../../model/limits.js";
import { removedStoreText } from "../../../model/released-texts.js";
import { memberText } from "../../../model/shard-map.js";
import type { NodeRecord } from "../state/control-state.js";
import type { Draft } from "../state/draft.js";
import { currentRecord, memberCount } from "../state/registry.js";
import { budgetRefusal } from "./budget.js";
import type { CommandResult, Register, SetNodeState, Unfence } from "./command.js";
import { registersAsNewcomer } from "./newcomers.js";
import { done, type Refusal, refused } from "./outcome.js";
import { removeReplicas, restartFields, usableCheckpoint } from "./restarts.js";

/**
 * Registers a process in place of its node's earlier ones: their replicas are dropped, except those
 * that were sealed, and their shards lose their primary. The same process gets the incarnation it
 * already has. A removed node can return only with another store.
 */
export function applyRegister(draft: Draft, command: Register): CommandResult {
  const refusal = registerRefusal(draft, command);
  if (refusal !== undefined) return refused(draft, refusal.code, refusal.message);
  const before = draft.nodes.get(command.node);
  if (before?.bootId === command.bootId) return done(draft, before.incarnation);

  const { kind, node, sealed, ...fields } = command;
  const drained = before?.drained === true && before.state !== "GONE";
  const usable = usableCheckpoint(draft, before, command);
  draft.putNode({
    id: node,
    ...fields,
    incarnation: draft.index as Incarnation,
    state: drained ? "DRAINING" : "ACTIVE",
    drained,
    provesPredecessorDead: provesDead(draft, command, before),
    resting: false,
    ...(registersAsNewcomer(draft, before) ? { isNewcomer: true } : {}),
    ...restartFields(draft, usable),
  });
  // ⚑ new-process-has-no-replicas
  const orphaned = removeReplicas(draft, node, usable);
  draft.record({
    kind,
    shards: orphaned,
    from: before === undefined ? "" : node,
    to: node,
    reason: registerReason(command, before),
  });
  return done(draft, draft.index);
}

/** Earlier releases treated this field as proof of death, and include it in the state hash. */
function provesDead(draft: Draft, command: Register, before: NodeRecord | undefined): boolean {
  if (before === undefined) return false;
  return before.storeId === command.storeId && draft.basisIndex >= before.incarnation;
}

function registerReason(command: Register, before: NodeRecord | undefined): string {
  if (before === undefined) return `new node at ${command.address}`;
  const event =
    before.storeId === command.storeId ? "restarted" : "came with another data directory";
  return `${event} at ${command.address}; was incarnation ${before.incarnation}`;
}

function registerRefusal(draft: Draft, command: Register): Refusal | undefined {
  const invalid = (message: string): Refusal => ({ code: "INVALID_ARGUMENT", message });
  if (!isNodeId(command.node)) return invalid("node must be 1–64 characters of [a-z0-9-]");
  if (command.bootId === "" || command.storeId === "") {
    return invalid("bootId and storeId must not be empty");
  }
  if (!Number.isSafeInteger(command.memoryBytes) || command.memoryBytes < 0) {
    return invalid("memoryBytes must be a whole number of bytes");
  }
  const before = draft.nodes.get(command.node);
  // The old store also holds state from before the removal, such as the node being a voter.
  if (before?.state === "GONE" && before.storeId === command.storeId) {
    return invalid(removedStoreText(command.node));
  }
  if (exceedsNodeLimit(draft, before)) {
    return invalid(`the limit of ${limits.nodesMax} nodes is reached; remove one first`);
  }
  return undefined;
}

function exceedsNodeLimit(
  { clusterVersion, nodes }: Draft,
  before: NodeRecord | undefined,
): boolean {
  if (clusterVersion < introducedIn.uncountedRemovals) {
    return before === undefined && nodes.size >= limits.nodesMax;
  }
  const isNew = before === undefined || before.state === "GONE";
  return isNew && memberCount(nodes) >= limits.nodesMax;
}

/**
 * Lets a fenced process hold leases again. A Failover resumes the shards of which it is still
 * primary.
 */
export function applyUnfence(draft: Draft, command: Unfence): CommandResult {
  const node = currentRecord(draft.nodes, command.node);
  if (node?.state !== "FENCED") {
    return refused(draft, "CONFLICT", `${memberText(command.node)} is not fenced`);
  }
  const { isAwaited, ...running } = node;
  draft.putNode({ ...running, state: node.drained ? "DRAINING" : "ACTIVE", resting: false });
  draft.record({ kind: "unfence", to: node.id, reason: "came back" });
  return done(draft);
}

/** Drains a node, ends its drain, or removes it permanently. */
export function applySetNodeState(draft: Draft, command: SetNodeState): CommandResult {
  const node = currentRecord(draft.nodes, command.node);
  if (node === undefined) {
    return refused(draft, "CONFLICT", `${memberText(command.node)} is not registered`);
  }
  const resting = command.state === "DRAINING" && command.resting;
  // Earlier versions ignore the stop of a drained node, although it may still have a last replica.
  const isStop = command.returns === true && draft.clusterVersion >= introducedIn.activation;
  const returns = isStop || (command.returns === true && !node.drained);
  const leftAt = command.state === "DRAINING" && returns ? draft.time : undefined;
  const isSame = node.state === command.state && node.resting === resting;
  const isRecorded = isStop ? node.isAwaited : leftAt === undefined || node.leftAt !== undefined;
  if (isSame && isRecorded) return done(draft);
  const refusal = transitionRefusal(draft, node, command.state);
  if (refusal !== undefined) return refused(draft, refusal.code, refusal.message);

  // The end of a temporary drain does not end an operator's drain.
  const endsTemporaryDrain = node.resting && node.drained && command.state === "ACTIVE";
  const state = endsTemporaryDrain ? "DRAINING" : command.state;
  const drained = node.drained && state !== "ACTIVE";
  draft.putNode({ ...node, state, resting, drained, leftAt, ...(isStop && { isAwaited: true }) });
  const kind = { ACTIVE: "undrain", DRAINING: "drain", GONE: "leave" } as const;
  const shards = command.state === "GONE" ? removeReplicas(draft, node.id) : [];
  draft.record({ kind: kind[command.state], shards, from: node.id, reason: command.reason });
  return done(draft);
}

/**
 * ACTIVE ⇄ DRAINING; either → GONE once the node has no primaries; FENCED → GONE at any time. A
 * node with primaries may hold a lease, so it must be fenced before it is removed.
 */
function transitionRefusal(
  draft: Draft,
  node: NodeRecord,
  to: SetNodeState["state"],
): Refusal | undefined {
  const reject = (message: string): Refusal => ({ code: "CONFLICT", message });
  if (node.state === "GONE")
    return reject(`${node.id} was removed; it can rejoin with an empty data directory`);
  if (to !== "GONE") {
    return node.state === "FENCED" ? reject(`${node.id} is fenced; unfence it first`) : undefined;
  }
  if (node.state === "FENCED") return undefined;
  const primaryCount = draft.shards.filter((shard) => shard.primary?.node === node.id).length;
  if (primaryCount > 0)
    return reject(`${node.id} is primary of ${primaryCount} shards; drain it first`);
  return budgetRefusal(draft, { without: node.id });
}
