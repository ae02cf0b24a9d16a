// AdminService handlers that report memory usage and move memory between namespaces.

import type { UntypedServiceImplementation } from "@grpc/grpc-js";
import type { cache } from "../../../gen/messages.js";
import { CacheError } from "../../../model/cache-error.js";
import type { AdminService } from "../../../service/admin/admin-service.js";
import type { MemoryReports } from "../../../service/memory/memory-reports.js";
import { type CallContext, unary } from "../unary.js";
import { changeHandler } from "./admin-change.js";
import { asOfMessage } from "./admin-messages.js";

type Backend = {
  readonly memory: MemoryReports;
  readonly admin: Pick<AdminService, "change">;
  readonly self: string;
};

type Response = cache.v1.GetMemoryResponse.$Properties;

export function memoryHandlers(
  context: CallContext,
  { memory, admin, self }: Backend,
): UntypedServiceImplementation {
  return {
    getMemory: unary<cache.v1.GetMemoryRequest, Response>(context, (request, deadline, reply) => {
      memory.query({ namespace: request.name, prefix: request.prefix }, deadline, (response) => {
        if (response instanceof CacheError) reply.fail(response);
        // The message has the same fields as the report, but they are mutable.
        else
          reply.ok({ ...response, asOf: asOfMessage(response.asOf, self) } as unknown as Response);
      });
    }),
    moveMemory: changeHandler<cache.v1.MoveMemoryRequest>(context, (request, options, respond) => {
      const { from, to, bytes, dryRun } = request;
      const move = { from, to, bytes, expectVersions: [], reason: "" };
      admin.change({ kind: "move-memory", ...move }, { ...options, dryRun }, respond);
    }),
  };
}
