// `cachectl user …`: authentication and role-based access control (RBAC). Manages users, their
// roles and their tokens.

import type { Command } from "commander";
import { CacheError } from "../../src/model/cache-error.js";
import { adminName, grantProblem, isRole, roles, userNameProblem } from "../../src/model/user.js";
import type { GrantView, TokenUseView, UserView } from "../../src/sdk/index.js";
import type { Context } from "../context.js";
import { type ExitCode, UsageError } from "../exit-code.js";
import { table, timeText } from "../output/table.js";
import { argument, type Call, collect, durationOption, type RegisterVerb } from "../verb.js";
import { fetchTokenUses, silenceNote, useSummary, usesText } from "./token-uses.js";

const namespacesHelp = "names, prefixes such as 'team-*', or '*' for all and the cluster itself";

export function addUser(program: Command, register: RegisterVerb): void {
  const user = program.command("user").description("manage users, roles (RBAC) and tokens");
  register(user.command("list").description("list users"), async (context) => {
    const users = await context.query("users", (admin, options) => admin.users.list(options));
    const hasTokens = users.some(({ tokens }) => tokens.length > 0);
    const used = hasTokens ? await fetchTokenUses(context) : undefined;
    const text = (): string => usersTable(users, used?.uses ?? []) + silenceNote(used);
    return context.emit(users.map(userRecord), text);
  });
  const create = user
    .command("create")
    .description("create a user, optionally with a role")
    .argument("<name>")
    .argument("[role]", roles.join(", "))
    .argument("[namespaces...]", namespacesHelp);
  register(create, async (context, call) => {
    const name = parseName(call);
    const grants = call.args.length === 1 ? [] : parseGrants(call);
    const { users } = context.client.admin;
    await context.change(`creating user ${name}`, users.create(name, grants));
    return context.emit({ name, grants }, () => `created user ${name}`);
  });
  const remove = user
    .command("delete")
    .description("delete a user; revokes its tokens and certificates immediately")
    .argument("<name>");
  register(remove, async (context, call) => {
    const name = parseName(call);
    await context.change(`deleting user ${name}`, context.client.admin.users.delete(name));
    return context.emit({ name }, () => `deleted user ${name}`);
  });
  addGrant(user, register);
  addRevoke(user, register);
  addToken(user, register);
}

function addGrant(user: Command, register: RegisterVerb): void {
  const grant = user
    .command("grant")
    .description("grant a role to a user")
    .argument("<name>")
    .argument("<role>", roles.join(", "))
    .argument("<namespaces...>", namespacesHelp);
  register(grant, async (context, call) => {
    const [name, grants] = [parseName(call), parseGrants(call)];
    await context.change(`changing user ${name}`, context.client.admin.users.grant(name, grants));
    return context.emit({ name, granted: grants }, () => `${name} is now ${grantsText(grants)}`);
  });
}

type RevokeFlags = {
  readonly token?: readonly string[];
  readonly allTokens?: boolean;
  readonly certificates?: boolean;
  readonly dryRun?: boolean;
};

function addRevoke(user: Command, register: RegisterVerb): void {
  const revoke = user
    .command("revoke")
    .description("revoke a role, tokens or certificates immediately")
    .argument("<name>")
    .argument("[role]", roles.join(", "))
    .argument("[namespaces...]", "the namespaces, exactly as they were granted")
    .option("--token <id>", "token ID: the 12 characters after hf_ (repeatable)", collect)
    .option("--all-tokens", "revoke all of the user's tokens")
    .option("--certificates", "revoke all certificates issued to the user so far")
    .option("--dry-run", "show who uses the tokens without revoking them");
  register<RevokeFlags>(revoke, async (context, call) => {
    const name = parseName(call);
    const { token = [], allTokens = false, certificates = false, dryRun } = call.options;
    const isCredential = token.length > 0 || allTokens || certificates;
    if (isCredential === call.args.length > 1) {
      throw new UsageError(
        "specify either a role with namespaces, or --token, --all-tokens or --certificates",
      );
    }
    if (dryRun && token.length === 0 && !allTokens)
      throw new UsageError("--dry-run requires --token or --all-tokens");
    if (isCredential) return revokeCredentials(context, name, call.options);
    const [grants, { users }] = [parseGrants(call), context.client.admin];
    // Read first, since users may revoke their own permission to read this.
    const before = await context.withProgress("fetching users", users.list());
    const held = before.find((one) => one.name === name)?.grants ?? [];
    await context.change(`changing user ${name}`, users.ungrant(name, grants));
    const record = { name, revoked: grants, tokens: [], certificates };
    return context.emit(record, () => revocationText(name, grants, held));
  });
}

async function revokeCredentials(
  context: Context,
  name: string,
  { token = [], allTokens = false, certificates = false, dryRun = false }: RevokeFlags,
): Promise<ExitCode> {
  const { users } = context.client.admin;
  const tokens = allTokens ? "all" : token;
  const ids = allTokens || dryRun ? await existingTokens(context, name, tokens) : token;
  const used = ids.length > 0 ? await fetchTokenUses(context, ids) : { uses: [], silentNodes: [] };
  if (!dryRun) {
    await context.change(`changing user ${name}`, users.revoke(name, { tokens, certificates }));
  }
  const record = { name, revoked: [], tokens, certificates, dryRun, ...used };
  const result = dryRun ? "dry run: nothing was revoked" : `revoked credentials of ${name}`;
  return context.emit(record, () => (ids.length > 0 ? `${result}\n${usesText(used)}` : result));
}

/** @throws {CacheError} NOT_FOUND for a mistyped user or ID, which would otherwise look unused */
async function existingTokens(
  context: Context,
  name: string,
  tokens: readonly string[] | "all",
): Promise<readonly string[]> {
  const all = await context.withProgress("fetching users", context.client.admin.users.list());
  const user = all.find((one) => one.name === name);
  if (user === undefined && name !== adminName)
    throw new CacheError("NOT_FOUND", `user "${name}" does not exist`);
  const held = user?.tokens.map(({ id }) => id) ?? [];
  if (tokens === "all") return held;
  const missing = tokens.find((id) => !held.includes(id));
  if (missing === undefined) return tokens;
  throw new CacheError("NOT_FOUND", `user ${name} has no token ${missing}`);
}

/** Only an exact match is revoked, so another role may still give the same access. */
function revocationText(
  name: string,
  requested: readonly GrantView[],
  held: readonly GrantView[],
): string {
  const revoked = held.filter(({ role, namespaces }) =>
    requested.some((one) => one.role === role && one.namespaces === namespaces),
  );
  const remaining = grantsText(held.filter((one) => !revoked.includes(one))) || "none";
  const result =
    revoked.length === 0
      ? `nothing was revoked: ${name} has no role ${grantsText(requested)}`
      : `revoked ${grantsText(revoked)} from ${name}`;
  return `${result}; remaining roles: ${remaining}`;
}

function addToken(user: Command, register: RegisterVerb): void {
  const token = user
    .command("token")
    .description("create a token for a user; it is printed only once")
    .argument("<name>")
    .option("--expires <duration>", "lifetime, such as 90d (default: no expiry)", durationOption);
  register<{ expires?: number }>(token, async (context, call) => {
    const name = parseName(call);
    const { expires } = call.options;
    const expiresAt = expires === undefined ? undefined : Date.now() + expires;
    const creating = context.client.admin.users.newToken(name, { expiresAt });
    const issued = await context.change(`creating a token for ${name}`, creating);
    return context.emit({ name, ...issued, expiresAt: expiresAt ?? null }, () => issued.token);
  });
}

function parseName(call: Call<unknown>): string {
  const name = argument(call, 0);
  const problem = userNameProblem(name);
  if (problem !== undefined) throw new UsageError(problem);
  return name;
}

/** The role and namespaces that follow the user's name. */
function parseGrants(call: Call<unknown>): GrantView[] {
  const [, role = "", ...namespaces] = call.args;
  if (!isRole(role))
    throw new UsageError(`unknown role "${role}"; valid roles: ${roles.join(", ")}`);
  if (namespaces.length === 0) throw new UsageError(`missing namespaces: give ${namespacesHelp}`);
  return namespaces.map((one) => {
    const problem = grantProblem({ role, namespaces: one });
    if (problem !== undefined) throw new UsageError(problem);
    return { role, namespaces: one };
  });
}

function grantsText(grants: readonly GrantView[]): string {
  return grants.map(({ role, namespaces }) => `${role} on ${namespaces}`).join(", ");
}

function userRecord({ tokens, ...user }: UserView) {
  return { ...user, tokens: tokens.map((one) => ({ ...one, expiresAt: one.expiresAt ?? null })) };
}

function usersTable(users: readonly UserView[], uses: readonly TokenUseView[]): string {
  const tokenText = ({ id, expiresAt }: UserView["tokens"][number]): string => {
    const use = useSummary(uses.filter(({ token }) => token === id));
    if (expiresAt === undefined) return id + use;
    return `${id} ${expiresAt <= Date.now() ? "expired" : `until ${timeText(expiresAt)}`}${use}`;
  };
  const rows = users.map(({ name, grants, tokens }) => [
    name,
    grantsText(grants) || "–",
    tokens.map(tokenText).join(", ") || "–",
  ]);
  // This user always exists, but has a record only once a token has been issued.
  if (!users.some(({ name }) => name === adminName)) {
    rows.unshift([adminName, grantsText([{ role: "admin", namespaces: "*" }]), "–"]);
  }
  return table([{ head: "USER" }, { head: "ROLES" }, { head: "TOKENS" }], rows);
}
