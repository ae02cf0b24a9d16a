// AdminService handler that describes a cached item.

import type { UntypedServiceImplementation } from "@grpc/grpc-js";
import type { cache } from "../../../gen/messages.js";
import type { ItemInspector } from "../../resp/item-inspector.js";
import { keyField, namespaceName } from "../request-fields.js";
import { type CallContext, unary } from "../unary.js";

const elementsMax = 1000;

export function itemHandlers(
  context: CallContext,
  { inspector }: { readonly inspector: ItemInspector },
): UntypedServiceImplementation {
  return {
    describeItem: unary<cache.v1.DescribeItemRequest, object>(
      context,
      (request, deadline, reply, caller) => {
        context.bounds?.caller(reply.peer, caller.name)?.take(1);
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
