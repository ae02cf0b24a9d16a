// The commands that manage users, roles and tokens. A revocation takes effect on each node as soon
// as it applies the entry.

import { applyGrantChange } from "../../../model/access.js";
import { limits } from "../../../model/limits.js";
import {
  adminName,
  findUser,
  type Grant,
  grantProblem,
  isTokenRecord,
  newUser,
  type User,
  userNameProblem,
} from "../../../model/user.js";
import type { Draft } from "../state/draft.js";
import type {
  AddToken,
  ChangeGrants,
  Command,
  CommandResult,
  CreateUser,
  DeleteUser,
  RevokeAccess,
} from "./command.js";
import { hasDetailedHistory } from "./history-details.js";
import { done, refused } from "./outcome.js";

/** Every grant that a command names. */
export function grantsIn(command: Command): readonly Grant[] {
  if (command.kind === "create-user") return command.grants;
  if (command.kind === "change-grants") return [...command.add, ...command.remove];
  return command.kind === "apply-policy" ? command.users.flatMap(({ grants }) => grants) : [];
}

export function applyCreateUser(draft: Draft, { name, grants }: CreateUser): CommandResult {
  const problem = userNameProblem(name) ?? validateGrants(grants);
  if (problem !== undefined) return refused(draft, "INVALID_ARGUMENT", problem);
  if (findUser(draft.users, name) !== undefined) {
    return refused(draft, "CONFLICT", `user ${name} exists already`);
  }
  if (draft.users.size >= limits.usersMax) {
    const message = `the limit of ${limits.usersMax} users is reached; delete one first`;
    return refused(draft, "INVALID_ARGUMENT", message);
  }
  const change = { add: grants, remove: [] };
  const certificatesSince = draft.inheritedCutoff(name);
  draft.putUser({ ...newUser(name), certificatesSince, grants: applyGrantChange([], change) });
  draft.record({ kind: "user-create", to: name, reason: grantsText(grants) });
  return done(draft);
}

/** The administrator cannot be deleted, or the cluster could become unmanageable. */
export function applyDeleteUser(draft: Draft, { name }: DeleteUser): CommandResult {
  if (name === adminName) {
    const message = `user ${adminName} cannot be deleted; revoke its tokens instead`;
    return refused(draft, "INVALID_ARGUMENT", message);
  }
  const user = draft.users.get(name);
  if (user === undefined) return unknownUser(draft, name);
  draft.dropUser(name, Math.max(user.certificatesSince, Math.floor(draft.time / 1000) + 1));
  draft.record({ kind: "user-delete", from: name });
  return done(draft);
}

export function applyChangeGrants(draft: Draft, command: ChangeGrants): CommandResult {
  const { name, add, remove } = command;
  const user = findUser(draft.users, name);
  if (user === undefined) return unknownUser(draft, name);
  if (name === adminName) {
    const message = `user ${adminName} has all permissions; its role cannot be changed`;
    return refused(draft, "INVALID_ARGUMENT", message);
  }
  const grants = applyGrantChange(user.grants, { add, remove });
  const problem = validateGrants(add) ?? validateGrants(grants);
  if (problem !== undefined) return refused(draft, "INVALID_ARGUMENT", problem);
  draft.putUser({ ...user, grants });
  if (add.length > 0) draft.record({ kind: "user-grant", to: name, reason: grantsText(add) });
  const revoked = hasDetailedHistory(draft)
    ? applyGrantChange(user.grants, { add: [], remove: grants })
    : remove;
  if (revoked.length > 0)
    draft.record({ kind: "user-revoke", to: name, reason: grantsText(revoked) });
  return done(draft);
}

export function applyAddToken(draft: Draft, command: AddToken): CommandResult {
  const { name, id, hash, expiresAt } = command;
  const user = findUser(draft.users, name);
  if (user === undefined) return unknownUser(draft, name);
  if (!isTokenRecord({ id, hash })) {
    const message = "a token has an id of 12 hexadecimal digits, and a SHA-256 hash of 64";
    return refused(draft, "INVALID_ARGUMENT", message);
  }
  if (ownerOf(draft, id) !== undefined) {
    return refused(draft, "CONFLICT", `there is a token ${id} already`);
  }
  const { tokensPerUserMax } = limits;
  if (user.tokens.length >= tokensPerUserMax) {
    const message = `user ${name} has ${tokensPerUserMax} tokens already; revoke an unused one`;
    return refused(draft, "INVALID_ARGUMENT", message);
  }
  const token = { id, hash, expiresAt, createdAt: draft.time };
  draft.putUser({ ...user, tokens: [...user.tokens, token] });
  draft.record({ kind: "user-token", to: name, reason: `token ${id}` });
  return done(draft);
}

/** Revokes all listed credentials, or none if a token is unknown. */
export function applyRevokeAccess(draft: Draft, command: RevokeAccess): CommandResult {
  const { name, tokens, allTokens, certificatesBefore } = command;
  const user = findUser(draft.users, name);
  if (user === undefined) return unknownUser(draft, name);
  const missing = tokens.find((id) => !user.tokens.some((one) => one.id === id));
  if (missing !== undefined) {
    return refused(draft, "NOT_FOUND", `user ${name} has no token ${missing}`);
  }
  const retained = allTokens ? [] : user.tokens.filter(({ id }) => !tokens.includes(id));
  const certificatesSince = Math.max(user.certificatesSince, certificatesBefore);
  draft.putUser({ ...user, tokens: retained, certificatesSince });
  const what = [
    ...(allTokens ? ["all tokens"] : tokens.map((id) => `token ${id}`)),
    ...(certificatesBefore > 0 ? ["certificates until now"] : []),
  ];
  draft.record({ kind: "user-revoke", to: name, reason: what.join(", ") });
  return done(draft);
}

function ownerOf({ users }: Draft, token: string): User | undefined {
  return [...users.values()].find(({ tokens }) => tokens.some(({ id }) => id === token));
}

function validateGrants(grants: readonly Grant[]): string | undefined {
  const { grantsPerUserMax } = limits;
  if (grants.length > grantsPerUserMax) return `a user has at most ${grantsPerUserMax} roles`;
  return grants.map(grantProblem).find((problem) => problem !== undefined);
}

function grantsText(grants: readonly Grant[]): string {
  return grants.map(({ role, namespaces }) => `${role} on ${namespaces}`).join(", ");
}

function unknownUser(draft: Draft, name: string): CommandResult {
  return refused(draft, "NOT_FOUND", `user ${JSON.stringify(name.slice(0, 64))} does not exist`);
}
