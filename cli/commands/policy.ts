// `cachectl export|diff|apply`: keeps cluster settings, namespaces and roles in a YAML file.

import { type Command, InvalidArgumentError } from "commander";
import { CacheError } from "../../src/model/cache-error.js";
import { settingsRisk } from "../../src/model/item-loss.js";
import { configFromApi } from "../../src/model/namespace-schema.js";
import type { Policy, PolicyChange } from "../../src/model/policy.js";
import type { PolicyOptions } from "../../src/sdk/admin/policy-admin.js";
import { estimateLoss, sendAccepting, withYesOption, type YesOption } from "../accept-loss.js";
import type { Context } from "../context.js";
import { type ExitCode, exitCodes } from "../exit-code.js";
import { changesText, dryRunText } from "../output/changes.js";
import { readText } from "../saved-file.js";
import type { Call, RegisterVerb } from "../verb.js";
import { addExportRdb } from "./export-rdb.js";
import { warnOfChangedItemLimit } from "./few-items-warning.js";

type FileFlags = YesOption & {
  readonly file: string;
  readonly prune?: boolean;
  readonly force?: boolean;
};
type ApplyFlags = FileFlags & { readonly dryRun?: boolean; readonly wait?: boolean };

export function addPolicyVerbs(program: Command, register: RegisterVerb): void {
  const exportCommand = program
    .command("export")
    .description("print cluster settings, namespaces and roles as a YAML policy");
  register(exportCommand, exportPolicy);
  addExportRdb(exportCommand, register);
  const diff = withFileFlags(program.command("diff")).description(
    "show what `apply` would change; exit code 1 if anything, 2 or more on errors",
  );
  register(diff, diffPolicy, { failureCode: exitCodes.usage });
  const apply = withFileFlags(program.command("apply"))
    .description("apply a YAML policy atomically")
    .option("--dry-run", "show the changes without applying them")
    .option("--wait", "wait until every shard has applied the change");
  register(apply, applyPolicy);
}

function withFileFlags(command: Command): Command {
  return withYesOption(command)
    .requiredOption("-f, --file <path>", "policy file; `-` reads stdin", singleFile)
    .option("--prune", "delete namespaces and users that the file does not list")
    .option("--force", "like --yes, and reset omitted settings even if that can lose data");
}

/**
 * Rejects a repeated --file. If only the last applied, --prune would delete what the others list.
 */
function singleFile(path: string, previous: string | undefined): string {
  if (previous === undefined) return path;
  throw new InvalidArgumentError("Specify only one file.");
}

async function exportPolicy(context: Context): Promise<ExitCode> {
  const { policyRecord, policyYaml } = await import("../policy-file.js");
  const policy = await context.query("the policy", (admin) =>
    admin.policy.export().catch(async (error: unknown) => {
      if (!(error instanceof CacheError) || error.code !== "PERMISSION_DENIED") throw error;
      const partial = await admin.policy.export({ users: false });
      context.note("cachectl: users are omitted; exporting them requires the admin role on *");
      return partial;
    }),
  );
  if (context.options.output === "json") return context.emit(policyRecord(policy), () => "");
  context.terminal.out(policyYaml(policy));
  return exitCodes.ok;
}

async function diffPolicy(context: Context, { options }: Call<FileFlags>): Promise<ExitCode> {
  const { changes } = await preview(context, { ...options, dryRun: true });
  const isSame = changes.length === 0;
  context.emit({ changes }, () => (isSame ? "" : changesText(context.colours, changes)));
  return isSame ? exitCodes.ok : exitCodes.failed;
}

async function applyPolicy(context: Context, { options }: Call<ApplyFlags>): Promise<ExitCode> {
  const { policy, changes, acceptLoss } = await preview(context, options);
  const { colours, client } = context;
  for (const change of changes) await warnOfChangedItemLimit(context, change);
  if (options.dryRun) {
    return context.emit({ dryRun: true, changes }, () => dryRunText(colours, changes));
  }
  const confirmed = { prune: options.prune, force: options.force, acceptLoss, preview: changes };
  const applied =
    changes.length === 0
      ? undefined
      : await context.change("applying the policy", client.admin.policy.apply(policy, confirmed));
  if (applied !== undefined && applied.changes === undefined) {
    context.note("cachectl: the node did not report the committed changes; showing the preview");
  }
  if (options.wait) {
    const backgroundWork = "the policy is committed; the remaining shards will apply it shortly";
    await context.withProgress("waiting for every shard", awaitEffective(context), backgroundWork);
  }
  const summary = applied === undefined ? "" : `applied the policy at index ${applied.index}\n`;
  const index = applied?.index ?? null;
  const record = { changes: applied?.changes ?? changes, index };
  return context.emit(record, () => summary + changesText(colours, record.changes));
}

async function awaitEffective({ client: { admin }, waitMs }: Context): Promise<void> {
  // Shards apply changes in log order, so the newest one covers all others.
  const [newest] = (await admin.namespaces()).toSorted((a, b) => b.configVersion - a.configVersion);
  if (newest) await admin.waitEffective(newest.name, newest.configVersion, { timeoutMs: waitMs });
}

type Preview = {
  readonly policy: Policy;
  readonly changes: readonly PolicyChange[];
  readonly acceptLoss: boolean;
};

async function preview(context: Context, flags: ApplyFlags): Promise<Preview> {
  const { file: path, prune, force, yes, dryRun } = flags;
  const { PolicyFile } = await import("../policy-file.js");
  const text = await readText(context.terminal, path);
  const file = new PolicyFile({ name: path === "-" ? "stdin" : path, text });
  const { policy } = file;
  const onWarning = (text: string): void => context.note(`cachectl: ${file.locate(text)}`);
  const diff = (options: PolicyOptions): Promise<readonly PolicyChange[]> => {
    const work = context.client.admin.policy.diff(policy, { prune, force, ...options });
    return context.withProgress("comparing the policy", work);
  };
  try {
    return await sendAccepting(context, {
      yes: yes || force,
      // The answer cannot be read from a stdin that has supplied the file.
      dryRun: dryRun || path === "-",
      send: async (acceptLoss) => {
        return { policy, acceptLoss, changes: await diff({ acceptLoss, onWarning }) };
      },
      estimate: async () => estimateChanges(context, await diff({ acceptLoss: true })),
    });
  } catch (error) {
    if (!(error instanceof CacheError)) throw error;
    // A preview changes nothing, even if it times out.
    throw new CacheError(error.code, file.locate(error.message), { outcome: "refused" });
  }
}

/** Nodes of the previous release check pruned namespaces, but not changed settings. */
async function estimateChanges(
  context: Context,
  changes: readonly PolicyChange[],
): Promise<string | undefined> {
  for (const { kind, action, name, fields } of changes) {
    if (kind !== "namespace" || action !== "update") continue;
    const values = Object.fromEntries(fields.map((field) => [field.name, field.to]));
    const loss = await estimateLoss(context, name, (current) => {
      const next = configFromApi(values, current.config);
      return next.ok ? settingsRisk(current, next.config) : undefined;
    });
    if (loss !== undefined) return loss;
  }
  return undefined;
}
