// AdminService handlers for resharding: move, split, merge and rebalance shards, and list or cancel
// those operations.

import type { UntypedServiceImplementation } from "@grpc/grpc-js";
import type { cache } from "../../../gen/messages.js";
import { CacheError } from "../../../model/cache-error.js";
import type { RebalancePlan, Resharding } from "../../../service/admin/resharding.js";
import { type CallContext, type Reply, unary } from "../unary.js";
import { changeHandler, respondWith } from "./admin-change.js";
import { asOfMessage } from "./admin-messages.js";
import { operationMessages, planMessage, requiredShards } from "./operation-messages.js";

type Plan = cache.v1.PlanRebalanceResponse.$Properties;

export function reshardingHandlers(
  context: CallContext,
  { resharding, self }: { readonly resharding: Resharding; readonly self: string },
): UntypedServiceImplementation {
  return {
    moveShard: changeHandler<cache.v1.MoveShardRequest>(context, (request, options, respond) => {
      const { shard, from, to } = request;
      resharding.moveShard({ shard, from, to, reason: reasonOf(request) }, options, respond);
    }),
    splitShard: changeHandler<cache.v1.SplitShardRequest>(context, (request, options, respond) => {
      const { shard, at } = request;
      const requested = { shard, at: at ?? undefined, reason: reasonOf(request) };
      resharding.splitShard(requested, options, respond);
    }),
    mergeShards: changeHandler<cache.v1.MergeShardsRequest>(
      context,
      (request, options, respond) => {
        const { shard, other } = request;
        resharding.mergeShards({ shard, other, reason: reasonOf(request) }, options, respond);
      },
    ),
    rebalance: changeHandler<cache.v1.RebalanceRequest>(context, (request, options, respond) => {
      const { onto } = request;
      resharding.rebalance({ onto, reason: reasonOf(request) }, options, respond);
    }),
    cancelOperation: changeHandler<cache.v1.CancelOperationRequest>(
      context,
      (request, options, respond) => {
        resharding.cancel({ id: request.id, reason: reasonOf(request) }, options, respond);
      },
    ),
    planRebalance: unary<cache.v1.PlanRebalanceRequest, Plan>(
      context,
      (request, deadline, reply) => {
        resharding.plan(request, deadline, (plan) => respondPlan(reply, plan, self));
      },
    ),
    planMove: unary<cache.v1.MoveShardRequest, Plan>(context, (request, deadline, reply) => {
      resharding.planMove(request, deadline, (plan) => respondPlan(reply, plan, self));
    }),
    planDrain: unary<cache.v1.PlanDrainRequest, Plan>(context, (request, deadline, reply) => {
      resharding.planDrain(request, deadline, (plan) => respondPlan(reply, plan, self));
    }),
    listOperations: unary<
      cache.v1.ListOperationsRequest,
      cache.v1.ListOperationsResponse.$Properties
    >(context, (request, deadline, reply) => {
      resharding.reports(
        deadline,
        (state, reports, asOf) => {
          respondWith(reply, () => ({
            operations: operationMessages(request, state, reports, asOf),
            asOf: asOfMessage(asOf, self),
          }));
        },
        (state) => requiredShards(request, state),
      );
    }),
  };
}

function respondPlan(reply: Reply<Plan>, plan: RebalancePlan | CacheError, self: string): void {
  if (plan instanceof CacheError) reply.fail(plan);
  else respondWith(reply, () => ({ ...planMessage(plan), asOf: asOfMessage(plan.asOf, self) }));
}

function reasonOf({ reason }: { readonly reason: string }): string {
  return reason === "" ? "operator" : reason;
}
