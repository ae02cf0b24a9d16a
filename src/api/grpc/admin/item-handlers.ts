// AdminService handlers that describe an item and export a shard.

import type { UntypedServiceImplementation } from "@grpc/grpc-js";
import type { cache } from "../../../gen/messages.js";
import { invalid } from "../../../model/cache-error.js";
import type { ExportPart, ShardExports } from "../../../service/admin/shard-exports.js";
import type { ItemInspector } from "../../resp/item-inspector.js";
import { keyField, namespaceName } from "../request-fields.js";
import { type CallContext, unary } from "../unary.js";

const elementsMax = 1000;

export function itemHandlers(
  context: CallContext,
  { inspector, exports }: { readonly inspector: ItemInspector; readonly exports: ShardExports },
): UntypedServiceImplementation {
  return {
    exportShard: unary<
      cache.v1.ExportShardRequest,
      ExportPart & { readonly limitedByRoles: boolean }
    >(context, (request, _deadline, reply, caller) => {
      if (request.namespaces.length === 0) throw invalid("namespaces must not be empty");
      for (const name of request.namespaces) {
        const refusal = context.guard.checkAccess(caller, "read", namespaceName(name));
        if (refusal !== undefined) throw refusal;
      }
      const limitedByRoles = context.guard.view(caller, "see") !== undefined;
      reply.ok({ limitedByRoles, ...exports.next(request) });
    }),
    describeItem: unary<cache.v1.DescribeItemRequest, object>(
      context,
      (request, deadline, reply, caller) => {
        context.limiters?.forAddress(reply.peer, caller.name)?.take(1);
        const item = { namespace: namespaceName(request.namespace), key: keyField(request.key) };
        inspector
          .describe({ ...item, elementsMax }, deadline)
          .then(({ type, tags, length, elements }) => {
            reply.ok({ type, tags, length, elements: elements.map((parts) => ({ parts })) });
          }, reply.fail);
      },
    ),
  };
}
