// AdminService handlers that verify a shard's replicas, and repair one of them.

import type { UntypedServiceImplementation } from "@grpc/grpc-js";
import type { cache } from "../../../gen/messages.js";
import type { ShardVerifications } from "../../../service/admin/shard-verification.js";
import { type CallContext, unary } from "../unary.js";

export function verificationHandlers(
  context: CallContext,
  { verifications }: { readonly verifications: ShardVerifications },
): UntypedServiceImplementation {
  return {
    verifyShard: unary<cache.v1.VerifyShardRequest, cache.v1.ShardVerification.$Properties>(
      context,
      (request, deadline, reply) => {
        verifications.verify(
          request,
          deadline,
          ({ reason = "", replicas, differences, ...rest }) => {
            reply.ok({ ...rest, reason, replicas: [...replicas], differences: [...differences] });
          },
        );
      },
    ),
    repairShard: unary<cache.v1.RepairShardRequest, cache.v1.RepairShardResponse.$Properties>(
      context,
      (request, deadline, reply, { name: by }) => {
        verifications.repair(request, { deadline, by }, (error) => {
          if (error === undefined) reply.ok({});
          else reply.fail(error);
        });
      },
    ),
  };
}
