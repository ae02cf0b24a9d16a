// AdminService handlers for users, roles and tokens.

import type { UntypedServiceImplementation } from "@grpc/grpc-js";
import type { cache } from "../../../gen/messages.js";
import { type Grant, isRole, roles, type User } from "../../../model/user.js";
import type { AdminService } from "../../../service/admin/admin-service.js";
import type { ChangePropagation } from "../../../service/admin/change-propagation.js";
import type { TokenUses } from "../../admission/token-uses.js";
import { requestError } from "../request-fields.js";
import { type CallContext, unary } from "../unary.js";
import { changeHandler, respondWith } from "./admin-change.js";
import { asOfMessage } from "./admin-messages.js";

type Backend = {
  readonly admin: Pick<AdminService, "read">;
  readonly users: Pick<ChangePropagation, "change">;
  readonly tokenUses: Pick<TokenUses, "list">;
  readonly self: string;
};

export function userHandlers(
  context: CallContext,
  { admin, users, tokenUses, self }: Backend,
): UntypedServiceImplementation {
  return {
    listUsers: unary<unknown, cache.v1.ListUsersResponse.$Properties>(
      context,
      (_request, deadline, reply) => {
        admin.read(deadline, (state, asOf) => {
          respondWith(reply, () => ({
            users: [...state.users.values()].map(userMessage),
            asOf: asOfMessage(asOf, self),
          }));
        });
      },
    ),
    listTokenUses: unary<unknown, cache.v1.ListTokenUsesResponse.$Properties>(
      context,
      (_request, deadline, reply) => tokenUses.list(deadline, (result) => reply.ok(result)),
    ),
    createUser: changeHandler<cache.v1.CreateUserRequest>(context, (request, options, respond) => {
      const grants = request.grants.map(grantOf);
      users.change({ kind: "create-user", name: request.name, grants }, options, respond);
    }),
    deleteUser: changeHandler<cache.v1.DeleteUserRequest>(context, ({ name }, options, respond) => {
      users.change({ kind: "delete-user", name }, options, respond);
    }),
    changeGrants: changeHandler<cache.v1.ChangeGrantsRequest>(
      context,
      (request, options, respond) => {
        const [add, remove] = [request.add.map(grantOf), request.remove.map(grantOf)];
        users.change({ kind: "change-grants", name: request.name, add, remove }, options, respond);
      },
    ),
    addToken: changeHandler<cache.v1.AddTokenRequest>(context, (request, options, respond) => {
      const { name, id, hash } = request;
      const expiresAt = request.expiresAt ?? undefined;
      users.change({ kind: "add-token", name, id, hash, expiresAt }, options, respond);
    }),
    revokeAccess: changeHandler<cache.v1.RevokeAccessRequest>(
      context,
      (request, options, respond) => {
        const { name, tokens, allTokens, certificatesBefore } = request;
        const revoked = { name, tokens: [...tokens], allTokens, certificatesBefore };
        users.change({ kind: "revoke-access", ...revoked }, options, respond);
      },
    ),
  };
}

/** @throws {CacheError} INVALID_ARGUMENT on an unknown role */
export function grantOf({ role, namespaces }: cache.v1.Grant.$Properties): Grant {
  const given = role ?? "";
  if (isRole(given)) return { role: given, namespaces: namespaces ?? "" };
  throw requestError(`unknown role ${JSON.stringify(given.slice(0, 64))}; use ${roles.join(", ")}`);
}

function userMessage(user: User): cache.v1.User.$Properties {
  const { name, grants, tokens, certificatesSince } = user;
  return {
    name,
    grants: grants.map((grant) => ({ ...grant })),
    tokens: tokens.map(({ id, expiresAt, createdAt }) => {
      return { id, expiresAt: expiresAt ?? null, createdAt };
    }),
    certificatesSince,
  };
}
