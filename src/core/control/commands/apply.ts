// The state machine of the control plane: a pure, total function from state and command to state
// and result (PROTOCOL §2). No clock, no randomness, no unordered iteration, no throw. Error
// messages and history reasons produced here are part of the hashed state (invariant I4), so
// rewording one requires a new cluster version (released-messages.ts).

import { unreachable } from "../../../base/assert.js";
import type { ControlState } from "../state/control-state.js";
import { Draft } from "../state/draft.js";
import { applyBootstrap } from "./bootstrap.js";
import { resizeAutoNamespaces } from "./budget.js";
import type { Command, CommandResult, LoggedCommand } from "./command.js";
import { applyFailover } from "./failover.js";
import { applyChangeFollowers } from "./followers.js";
import {
  applyAbortHandOver,
  applyBeginHandOver,
  applyHandOverShard,
  applyTransfer,
} from "./hand-over.js";
import { recordStartedOperations } from "./history-details.js";
import {
  applyAcceptImportLoss,
  applyReportImportLoss,
  updateImportLosses,
} from "./import-losses.js";
import { applyAddLinks, applyPutIncomingLink, applyRemoveLink } from "./links.js";
import { applyEndLockWait, applyRaiseLockTtl } from "./lock-waits.js";
import { applyReportLoss, applyReportStale } from "./losses.js";
import { applyBeginMerge, applyMerge } from "./merges.js";
import { applyMoveMemory } from "./move-memory.js";
import { applyBeginDrain, applyBeginMoves, applyCancelOperation } from "./moves.js";
import {
  applyCreateNamespace,
  applyDeleteNamespace,
  applyDismissFlush,
  applyEffective,
  applyFlushNamespace,
  applyMissFlush,
  applySetNamespace,
} from "./namespaces.js";
import { applySettleNewcomers } from "./newcomers.js";
import { applyRegister, applySetNodeState, applyUnfence } from "./nodes.js";
import { applyNoteChange, applyNoteRequest } from "./note-change.js";
import { refused } from "./outcome.js";
import { applyPolicy } from "./policy.js";
import { applyPromoteFollowers } from "./promotion.js";
import { applyOffers, applyRecoverNamespace, applyRestore } from "./recoveries.js";
import { updateRecoverySets } from "./recovery-sets.js";
import { applyLeaveRegionsOut } from "./region-settings.js";
import { messageForVersion } from "./released-messages.js";
import { respondWithoutApplying, withRequestResult } from "./requests.js";
import { applyActivate, applySettleReturns } from "./restarts.js";
import { applyChangeSettings, applyStepLease } from "./settings.js";
import { settleOperations } from "./settle-operations.js";
import { applyChangeInSync, applyChangeReplicas } from "./shards.js";
import { applyBeginSplit, applySplit } from "./splits.js";
import {
  applyEndStandby,
  applyPromoteStandby,
  applyReportPromotion,
  updateStandbys,
} from "./standbys.js";
import {
  applyAddToken,
  applyChangeGrants,
  applyCreateUser,
  applyDeleteUser,
  applyRevokeAccess,
} from "./users.js";
import { applyRaiseVersion } from "./versions.js";
import { applyForgetJobs, applyRegisterJobs } from "./worker-jobs.js";

export { initialControlState } from "../state/control-state.js";

export type ApplyResult = { readonly state: ControlState; readonly result: CommandResult };

/**
 * Applies the command at `index` of the log. Every node that applies the same commands at the same
 * indexes has the same state. A refused command changes only `appliedIndex` and the table of admin
 * requests.
 * @param index greater than that of every earlier command
 */
export function applyCommand(
  state: ControlState,
  index: number,
  logged: LoggedCommand,
): ApplyResult {
  const unchanged = { ...state, appliedIndex: index };
  const response = respondWithoutApplying(state, index, logged);
  if (response !== undefined) return { state: unchanged, result: response };

  const { basisIndex, at: time, requestId, by, command } = logged;
  const draft = new Draft(state, { index, time, basisIndex, by });
  const outcome =
    draft.isBootstrapped || command.kind === "bootstrap"
      ? applyKind(draft, command)
      : refused(draft, "CONFLICT", "the cluster is not bootstrapped yet");
  const result = outcome.ok
    ? outcome
    : { ...outcome, message: messageForVersion(state.clusterVersion, outcome.message) };
  if (result.ok) {
    if (by !== undefined) recordStartedOperations(draft, state);
    settleOperations(draft, state);
    updateRecoverySets(draft, state);
    updateStandbys(draft, state);
    updateImportLosses(draft, state);
    const { nodes, namespaces, settings } = draft;
    const isSame = nodes === state.nodes && namespaces === state.namespaces;
    if (!isSame || settings !== state.settings) resizeAutoNamespaces(draft);
  }
  const next = result.ok ? draft.finish() : unchanged;
  if (requestId === undefined) return { state: next, result };
  return { state: withRequestResult(next, requestId, { index, result }), result };
}

// tidy: flat table, one row per command
function applyKind(draft: Draft, command: Command): CommandResult {
  switch (command.kind) {
    case "bootstrap":
      return applyBootstrap(draft, command);
    case "register":
      return applyRegister(draft, command);
    case "activate":
      return applyActivate(draft, command);
    case "settle-returns":
      return applySettleReturns(draft, command);
    case "failover":
      return applyFailover(draft, command);
    case "unfence":
      return applyUnfence(draft, command);
    case "set-node-state":
      return applySetNodeState(draft, command);
    case "change-copies":
      return applyChangeReplicas(draft, command);
    case "change-in-sync":
      return applyChangeInSync(draft, command);
    case "begin-hand-over":
      return applyBeginHandOver(draft, command);
    case "hand-over-shard":
      return applyHandOverShard(draft, command);
    case "transfer":
      return applyTransfer(draft, command);
    case "abort-hand-over":
      return applyAbortHandOver(draft, command);
    case "begin-moves":
      return applyBeginMoves(draft, command);
    case "begin-split":
      return applyBeginSplit(draft, command);
    case "split":
      return applySplit(draft, command);
    case "begin-merge":
      return applyBeginMerge(draft, command);
    case "merge":
      return applyMerge(draft, command);
    case "begin-drain":
      return applyBeginDrain(draft, command);
    case "cancel-operation":
      return applyCancelOperation(draft, command);
    case "create-namespace":
      return applyCreateNamespace(draft, command);
    case "set-namespace":
      return applySetNamespace(draft, command);
    case "move-memory":
      return applyMoveMemory(draft, command);
    case "flush-namespace":
      return applyFlushNamespace(draft, command);
    case "delete-namespace":
      return applyDeleteNamespace(draft, command);
    case "effective":
      return applyEffective(draft, command);
    case "report-loss":
      return applyReportLoss(draft, command);
    case "add-links":
      return applyAddLinks(draft, command);
    case "miss-flush":
      return applyMissFlush(draft, command);
    case "dismiss-flush":
      return applyDismissFlush(draft, command);
    case "report-import-loss":
      return applyReportImportLoss(draft, command);
    case "accept-import-loss":
      return applyAcceptImportLoss(draft, command);
    case "register-jobs":
      return applyRegisterJobs(draft, command);
    case "forget-jobs":
      return applyForgetJobs(draft, command);
    case "remove-link":
      return applyRemoveLink(draft, command);
    case "put-incoming-link":
      return applyPutIncomingLink(draft, command);
    case "end-standby":
      return applyEndStandby(draft, command);
    case "promote-standby":
      return applyPromoteStandby(draft, command);
    case "report-promotion":
      return applyReportPromotion(draft, command);
    case "report-stale":
      return applyReportStale(draft, command);
    case "raise-lock-ttl":
      return applyRaiseLockTtl(draft, command);
    case "end-lock-wait":
      return applyEndLockWait(draft, command);
    case "offer":
      return applyOffers(draft, command);
    case "restore":
      return applyRestore(draft, command);
    case "recover-namespace":
      return applyRecoverNamespace(draft, command);
    case "raise-version":
      return applyRaiseVersion(draft, command);
    case "settle-newcomers":
      return applySettleNewcomers(draft, command);
    case "note-change":
      return applyNoteChange(draft, command);
    case "note-request":
      return applyNoteRequest(draft, command);
    case "change-settings":
      return applyChangeSettings(draft, command);
    case "step-lease":
      return applyStepLease(draft, command);
    case "leave-regions-out":
      return applyLeaveRegionsOut(draft, command);
    case "create-user":
      return applyCreateUser(draft, command);
    case "delete-user":
      return applyDeleteUser(draft, command);
    case "change-grants":
      return applyChangeGrants(draft, command);
    case "add-token":
      return applyAddToken(draft, command);
    case "revoke-access":
      return applyRevokeAccess(draft, command);
    case "change-followers":
      return applyChangeFollowers(draft, command);
    case "promote-followers":
      return applyPromoteFollowers(draft, command);
    case "apply-policy":
      return applyPolicy(draft, command);
    default:
      return unreachable(command);
  }
}
