// The entry point for every write: deduplicates retries, resolves the namespace, and evaluates the
// write against the current state without changing it. The resulting records are physical and
// idempotent.

import { unreachable } from "../../../base/assert.js";
import { codedResult, type StepProgram } from "../../../model/atomic-operation.js";
import type { RequestIdentity } from "../../../model/data-request.js";
import { failureFor } from "../../../model/error-reason.js";
import type { Evaluation, EvaluationContext, MutationRequest } from "../../../model/shard-store.js";
import { isOtherWrite, reusedIdentityText } from "../../../model/write-fingerprint.js";
import { none } from "../eviction/item-access.js";
import type { ShardState } from "../shard-state.js";
import { evaluateFill } from "./fill.js";
import {
  evaluateDelete,
  evaluateInvalidation,
  isDeduplicated,
  replayReloadableDelete,
} from "./invalidate.js";
import { checkIdentity, checkKey, checkRecords, refuse } from "./request-check.js";
import { evaluateIncrement, evaluateSet, evaluateTouch, rejectLateSet } from "./set.js";
import { evaluateStep } from "./step.js";
import { evaluateWriteBehind } from "./write-behind.js";
import { dirtyMessage, WriteContext, type WriterOptions } from "./write-context.js";

/** See {@link ShardStore.evaluate}. */
export function evaluate(
  state: ShardState,
  request: MutationRequest,
  at: EvaluationContext,
  program: StepProgram | undefined,
): Evaluation {
  const writer: WriterOptions = request.kind === "invalidate" ? {} : request;
  // This must come first: a retry of a successful mutation must never be rejected.
  const repeated = writer.identity && replayResponse(state, request, writer, writer.identity, at);
  if (repeated !== undefined) return repeated;
  const namespace = state.findByName(request.namespace);
  if (namespace === undefined) {
    return refuse(
      "UNKNOWN_NAMESPACE",
      `namespace ${JSON.stringify(request.namespace)} does not exist`,
    );
  }
  const context = new WriteContext(state, namespace, writer, at);
  const evaluation = evaluateByKind(context, request, program);
  if (evaluation.kind !== "apply") return evaluation;
  const { elsewhere } = context;
  return (
    checkRecords(evaluation.records) ??
    (elsewhere.length > 0 ? { elsewhere, ...evaluation } : evaluation)
  );
}

function evaluateByKind(
  context: WriteContext,
  request: MutationRequest,
  program: StepProgram | undefined,
): Evaluation {
  const { state, namespace } = context;
  if (request.kind === "step") return evaluateStep(context, request, request.program ?? program);
  if (request.kind === "invalidate") return evaluateInvalidation(context, request);
  const keyProblem = checkKey(request.key);
  if (keyProblem !== undefined) return keyProblem;
  const target = context.target(request.key);
  const isWrite = request.kind === "set" || request.kind === "increment";
  // ⚑ dirty-is-not-replaced
  if (isWrite && target.present !== none && state.isDirty(namespace, target.present)) {
    const isLoaded = request.kind === "set" && request.loadStamp !== undefined;
    return isLoaded ? context.conditionFailed(target, true) : refuse("ORIGIN_BUSY", dirtyMessage);
  }
  switch (request.kind) {
    case "set":
      return context.withOutcomeRecord(
        rejectLateSet(context, target, request) ?? evaluateSet(context, target, request),
      );
    case "fill":
      return evaluateFill(context, target, request);
    case "increment":
      return evaluateIncrement(context, target, request);
    case "touch":
      return context.withOutcomeRecord(evaluateTouch(context, target, request));
    case "delete":
      return replayReloadableDelete(context, request) ?? evaluateDelete(context, target, request);
    case "behind":
      return evaluateWriteBehind(context, target, request);
    default:
      return unreachable(request);
  }
}

/** The response to a repeated request; undefined if it is new. */
function replayResponse(
  state: ShardState,
  request: MutationRequest,
  { writeConcern }: WriterOptions,
  identity: RequestIdentity,
  { retained }: EvaluationContext,
): Evaluation | undefined {
  const { kind, namespace } = request;
  const malformed = checkIdentity(identity);
  if (malformed !== undefined) return malformed;
  const earlier = state.dedupe.lookup(identity);
  if (earlier.kind === "new") return undefined;
  if (earlier.kind === "expired") {
    // An invalidation must not fail because of a table that it does not use.
    if (kind === "delete" && !isDeduplicated(state.findByName(namespace), request)) {
      return undefined;
    }
    const text = `request_seq ${identity.requestSeq} of client ${identity.clientId}`;
    return refuse("REQUEST_EXPIRED", `${text} is too old to be deduplicated`);
  }
  const { outcome, version, insync } = earlier.row;
  const target = state.findByName(namespace);
  // ⚑ reused-identity-is-refused
  if (isOtherWrite(outcome.fingerprint, target?.id, identity.fingerprint)) {
    // The caller reports a namespace that does not exist.
    return target && refuse("INVALID_ARGUMENT", reusedIdentityText(identity));
  }
  // The write policy has changed between two attempts, and only the first knows the result.
  if (outcome.status === "CLAIMED" && (kind !== "delete" || request.claim === undefined)) {
    return { kind: "refuse", ...failureFor("duplicate-write") };
  }
  const isCoded = kind === "step" && outcome.value > 0;
  const logged = isCoded ? codedResult.encode(outcome.value) : earlier.row.result;
  // ⚑ large-result-is-retained
  const result = logged ?? retained?.find(identity, version);
  if (kind === "step" && result === undefined)
    return { kind: "refuse", ...failureFor("reply-lost") };
  const concern = writeConcern ?? target?.config.writeConcern ?? "insync";
  return {
    kind: "answer",
    status: "REPEATED",
    outcome,
    version,
    // ⚑ repetition-waits-for-replicas
    dependsOn: version,
    // The record of a touch does not indicate whether it shortened the TTL.
    insync: insync || concern === "insync" || kind === "touch",
    acceptsFewReplicas: !insync && concern !== "insync",
    result,
  };
}
