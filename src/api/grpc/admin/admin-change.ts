// Shared wrapper for AdminService methods that change the cluster: reads the request id that makes
// retries idempotent, and responds with the Raft log index of the change.

import type { UntypedServiceImplementation } from "@grpc/grpc-js";
import type { Instant } from "../../../base/time.js";
import type { cache } from "../../../gen/messages.js";
import type { AdminChangeOptions, ChangeResult } from "../../../service/admin/admin-service.js";
import { type CallContext, type Reply, unary } from "../unary.js";

/** The fields that identify a change, so that retries are deduplicated. */
export type ChangeFields = {
  readonly requestId: string;
  readonly basisIndex: number;
  /** Only in requests that can lose data. */
  readonly acceptLoss?: boolean | null | undefined;
};

/** Creates the handler for a mutation. `work` calls the service. */
export function changeHandler<Request extends ChangeFields>(
  context: CallContext,
  work: (
    request: Request,
    options: AdminChangeOptions,
    respond: (result: ChangeResult, details?: object) => void,
  ) => void,
): UntypedServiceImplementation[string] {
  return unary<Request, cache.v1.AdminChange.$Properties>(
    context,
    (request, deadline, reply, { name: by }) => {
      const options = { ...changeOptions(request, deadline), by };
      work(request, options, (result, details) => respondChange(reply, result, details));
    },
  );
}

/** Replies with the result of `respond`, or with the error that it throws. */
export function respondWith<Response>(reply: Reply<Response>, respond: () => Response): void {
  let response: Response;
  try {
    response = respond();
  } catch (error) {
    reply.fail(error);
    return;
  }
  reply.ok(response);
}

function changeOptions(request: ChangeFields, deadline: Instant): AdminChangeOptions {
  const { requestId, basisIndex, acceptLoss } = request;
  return { requestId, basisIndex, deadline, acceptLoss: acceptLoss ?? undefined };
}

function respondChange(
  reply: Reply<cache.v1.AdminChange.$Properties>,
  result: ChangeResult,
  details?: object,
): void {
  if (!result.ok) {
    reply.fail(result.error);
    return;
  }
  const { index, conflicts, value } = result.result;
  reply.ok({ index, conflicts: [...conflicts], id: value, ...details });
}
