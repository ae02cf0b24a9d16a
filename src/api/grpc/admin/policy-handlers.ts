// AdminService handlers that export, preview and apply policies.

import type { UntypedServiceImplementation } from "@grpc/grpc-js";
import type { cache } from "../../../gen/messages.js";
import { CacheError } from "../../../model/cache-error.js";
import type { Policies, PolicyRequest } from "../../../service/admin/policies.js";
import { requestError } from "../request-fields.js";
import { type CallContext, unary } from "../unary.js";
import { changeHandler } from "./admin-change.js";
import { grantOf } from "./user-handlers.js";

export function policyHandlers(
  context: CallContext,
  { policies }: { readonly policies: Policies },
): UntypedServiceImplementation {
  return {
    exportPolicy: unary<cache.v1.ExportPolicyRequest, object>(
      context,
      ({ includeUsers }, deadline, reply) => {
        policies.export(deadline, (policy) => {
          if (policy instanceof CacheError) reply.fail(policy);
          else reply.ok(includeUsers ? policy : { ...policy, users: [] });
        });
      },
    ),
    diffPolicy: unary<cache.v1.ApplyPolicyRequest, object>(
      context,
      (request, deadline, reply, caller) => {
        policies.diff(requestOf(request, caller.name), deadline, (diff) => {
          if (diff instanceof CacheError) reply.fail(diff);
          else reply.ok({ changes: diff.changes, warnings: diff.warnings });
        });
      },
    ),
    applyPolicy: changeHandler<cache.v1.ApplyPolicyRequest>(
      context,
      (message, options, respond) => {
        const request = requestOf(message, options.by);
        policies.apply(request, options, (changed) => {
          const changes = changed.ok && policies.committed(request, changed.result.index);
          respond(changed, changes ? { policy: { changes } } : {});
        });
      },
    ),
  };
}

function requestOf(
  request: cache.v1.ApplyPolicyRequest,
  caller: string | undefined,
): PolicyRequest {
  const { policy, pruneNamespaces, pruneUsers, force } = request;
  if (!policy) throw requestError("policy is required");
  const namespaces = policy.namespaces as cache.v1.PolicyNamespace[];
  const users = (policy.users as cache.v1.PolicyUser[]).map(({ name, grants }) => {
    return { name, grants: grants.map(grantOf) };
  });
  return {
    policy: { cluster: policy.cluster ?? {}, namespaces, users },
    prunesNamespaces: pruneNamespaces,
    prunesUsers: pruneUsers,
    permittedDeletions: (request.permittedDeletions ?? undefined) as cache.v1.PolicyDeletions,
    force,
    acceptLoss: request.acceptLoss ?? undefined,
    caller,
  };
}
