// Evaluates an atomic operation (a step) without changing the shard (PROTOCOL §16). Its program
// reads and writes through a view, and the buffered changes become one record.

import type { StepProgram } from "../../../model/atomic-operation.js";
import { CacheError } from "../../../model/cache-error.js";
import { isRateLimitCall } from "../../../model/coordination/coordinate.js";
import type { GroupRecord } from "../../../model/data-record.js";
import type { StepRequest } from "../../../model/data-request.js";
import { limits } from "../../../model/limits.js";
import type { Evaluation } from "../../../model/shard-store.js";
import { reusePageBuffers } from "../page-edits.js";
import { planEvictions } from "./capacity-check.js";
import { refuse } from "./request-check.js";
import { StepView } from "./step-view.js";
import { storedOutcome, type WriteContext } from "./write-context.js";

export function evaluateStep(
  context: WriteContext,
  request: StepRequest,
  program: StepProgram | undefined,
): Evaluation {
  if (program === undefined)
    return refuse("UNIMPLEMENTED", "this node has no engine for atomic operations");
  reusePageBuffers();
  const view = new StepView(context, request);
  // Both records together might exceed a limit that only counts stored items.
  if (view.isReplay && context.namespace.mayRefuse) while (context.state.memory.writeDeferred());
  try {
    return commit(context, request, view, program(request.call, view));
  } catch (error) {
    // Nothing has been changed yet.
    if (error instanceof CacheError) return refuse(error.code, error.message);
    throw error;
  }
}

/** Turns the drafts of a finished step into its record. @throws {CacheError} if it is too large */
function commit(
  context: WriteContext,
  { call }: StepRequest,
  view: StepView,
  result: Uint8Array,
): Evaluation {
  const needsReplicas = view.needsReplicas();
  const changes = view.changes(needsReplicas);
  const dedupe = context.dedupe(storedOutcome);
  const { dependsOn, awaits, used } = view;
  // A no-op result is recorded too if the request may be retried. A denied rate limit is not,
  // since a flood would then become replicated writes.
  if (
    changes.length === 0 &&
    (dedupe === undefined || awaits !== undefined || isRateLimitCall(call))
  ) {
    const status = view.hasMissed ? "MISS" : "UNCHANGED";
    const version = view.newest;
    return {
      kind: "answer",
      status,
      outcome: storedOutcome,
      version,
      dependsOn,
      insync: dependsOn > 0,
      result,
      awaits,
      acceptsFewReplicas: view.awaitsReplicas,
      keysRead: view.keysRead,
      used,
    };
  }
  // If a failover lost a no-op result, a delayed duplicate could still take effect.
  // ⚑ empty-step-follows-write-concern
  const isRequired = changes.length === 0 ? context.isInsync(false) : needsReplicas;
  const insync = isRequired || view.awaitsReplicas;
  const pages = view.pageChanges();
  view.checkSizeWithTags(changes);
  const { items, deleted } = view.displaced(changes);
  const evictions = planEvictions(context, items, view.pagesToAllocate(), deleted);
  if ("kind" in evictions) return evictions;
  const { id } = context.namespace;
  const retained = dedupe && result.length <= resultBytesMax(context) ? result : undefined;
  const group: GroupRecord =
    pages.length === 0
      ? { kind: "group", namespace: id, changes, insync, dedupe, result: retained }
      : { kind: "paged-group", namespace: id, changes, insync, dedupe, result: retained, pages };
  const record = view.isReplay ? { ...group, isOwned: true } : group;
  const records = evictions.length === 0 ? [record] : [...evictions, record];
  return {
    kind: "apply",
    records,
    insync,
    acceptsFewReplicas: !isRequired,
    outcome: storedOutcome,
    existed: false,
    step: { result, dependsOn, recreated: view.recreated(), emptied: view.emptied(), used },
  };
}

/** In an unevictable namespace, the reply of a pop may be the only copy of a job. */
function resultBytesMax({ namespace }: WriteContext): number {
  // ⚑ large-job-is-logged
  return namespace.mayRefuse ? limits.unevictableResultBytesMax : limits.stepResultBytesMax;
}
