// `cachectl user …`: who may use the cluster, their roles and tokens.

import type { Command } from "commander";
import { adminName, grantProblem, isRole, roles, userNameProblem } from "../../src/model/user.js";
import type { GrantView, UserView } from "../../src/sdk/index.js";
import type { GivenDuration } from "../context.js";
import { UsageError } from "../exit-code.js";
import { table, timeText } from "../output/table.js";
import { argument, type Call, collected, durationOption, type RegisterVerb } from "../verb.js";

const namespacesHelp = "names, beginnings as 'team-*', or '*' for all and the cluster itself";

export function addUser(program: Command, register: RegisterVerb): void {
  const user = program.command("user").description("users, their roles and tokens");
  register(user.command("list").description("all users"), async (context) => {
    const users = await context.ask("for the users", (admin, how) => admin.users.list(how));
    return context.emit(users.map(userRecord), () => usersTable(users));
  });
  const create = user
    .command("create")
    .description("creates a user; it can do nothing yet without a role")
    .argument("<name>")
    .argument("[role]", roles.join(", "))
    .argument("[namespaces...]", namespacesHelp);
  register(create, async (context, call) => {
    const name = nameOf(call);
    const grants = call.args.length === 1 ? [] : grantsOf(call);
    const { users } = context.client.admin;
    await context.change(`creating user ${name}`, users.create(name, grants));
    return context.emit({ name, grants }, () => `created user ${name}`);
  });
  const remove = user
    .command("delete")
    .description("deletes a user; its tokens and certificates end at once")
    .argument("<name>");
  register(remove, async (context, call) => {
    const name = nameOf(call);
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
    .description("gives a user a role")
    .argument("<name>")
    .argument("<role>", roles.join(", "))
    .argument("<namespaces...>", namespacesHelp);
  register(grant, async (context, call) => {
    const [name, grants] = [nameOf(call), grantsOf(call)];
    await context.change(`changing user ${name}`, context.client.admin.users.grant(name, grants));
    return context.emit({ name, granted: grants }, () => `${name} is ${textOf(grants)} now`);
  });
}

type RevokeFlags = {
  readonly token?: readonly string[];
  readonly allTokens?: boolean;
  readonly certificates?: boolean;
};

function addRevoke(user: Command, register: RegisterVerb): void {
  const revoke = user
    .command("revoke")
    .description("takes a role, tokens or certificates from a user, at once")
    .argument("<name>")
    .argument("[role]", roles.join(", "))
    .argument("[namespaces...]", "as they were granted")
    .option("--token <id>", "the 12 digits behind hf_; may be given more than once", collected)
    .option("--all-tokens", "every token of the user")
    .option("--certificates", "every certificate that the user has by now");
  register<RevokeFlags>(revoke, async (context, call) => {
    const name = nameOf(call);
    const { token = [], allTokens = false, certificates = false } = call.options;
    const { users } = context.client.admin;
    const isAccess = token.length > 0 || allTokens || certificates;
    if (isAccess === call.args.length > 1) {
      throw new UsageError(
        "give a role with its namespaces, or --token, --all-tokens, --certificates",
      );
    }
    const grants = isAccess ? [] : grantsOf(call);
    const work = isAccess
      ? users.revoke(name, { tokens: allTokens ? "all" : token, certificates })
      : users.ungrant(name, grants);
    await context.change(`changing user ${name}`, work);
    const record = { name, revoked: grants, tokens: allTokens ? "all" : token, certificates };
    return context.emit(record, () =>
      isAccess ? `revoked what was named of ${name}` : `${name} is no longer ${textOf(grants)}`,
    );
  });
}

function addToken(user: Command, register: RegisterVerb): void {
  const token = user
    .command("token")
    .description("makes a token for a user and prints it, this once")
    .argument("<name>")
    .option("--expires <duration>", "from now, such as 90d (default: never)", durationOption);
  register<{ expires?: GivenDuration }>(token, async (context, call) => {
    const name = nameOf(call);
    const { expires } = call.options;
    const expiresAt =
      expires === undefined ? undefined : Date.now() + context.milliseconds("--expires ", expires);
    const making = context.client.admin.users.newToken(name, { expiresAt });
    const made = await context.change(`making a token for ${name}`, making);
    return context.emit({ name, ...made, expiresAt: expiresAt ?? null }, () => made.token);
  });
}

function nameOf(call: Call<unknown>): string {
  const name = argument(call, 0);
  const problem = userNameProblem(name);
  if (problem !== undefined) throw new UsageError(problem);
  return name;
}

/** The role and namespaces behind the user's name. */
function grantsOf(call: Call<unknown>): GrantView[] {
  const [, role = "", ...namespaces] = call.args;
  if (!isRole(role)) throw new UsageError(`"${role}" is no role; use ${roles.join(", ")}`);
  if (namespaces.length === 0) throw new UsageError(`on which namespaces? Give ${namespacesHelp}`);
  return namespaces.map((one) => {
    const problem = grantProblem({ role, namespaces: one });
    if (problem !== undefined) throw new UsageError(problem);
    return { role, namespaces: one };
  });
}

function textOf(grants: readonly GrantView[]): string {
  return grants.map(({ role, namespaces }) => `${role} on ${namespaces}`).join(", ");
}

function userRecord({ tokens, ...user }: UserView) {
  return { ...user, tokens: tokens.map((one) => ({ ...one, expiresAt: one.expiresAt ?? null })) };
}

function usersTable(users: readonly UserView[]): string {
  const tokenText = ({ id, expiresAt }: UserView["tokens"][number]): string => {
    if (expiresAt === undefined) return id;
    return `${id} ${expiresAt <= Date.now() ? "expired" : `until ${timeText(expiresAt)}`}`;
  };
  const rows = users.map(({ name, grants, tokens }) => [
    name,
    textOf(grants) || "–",
    tokens.map(tokenText).join(", ") || "–",
  ]);
  // It always exists, but the cluster has a record of it only once it got a token.
  if (!users.some(({ name }) => name === adminName)) {
    rows.unshift([adminName, textOf([{ role: "admin", namespaces: "*" }]), "–"]);
  }
  return table([{ head: "USER" }, { head: "ROLES" }, { head: "TOKENS" }], rows);
}
