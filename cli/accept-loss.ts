// Sends requests that can lose data which exists only in the cache. The cluster refuses such a
// request; a user at a terminal is then asked, and a script needs --yes.

import type { Command } from "commander";
import { deletionRisk, lossText, type Risk } from "../src/model/item-loss.js";
import type { NamespaceConfig } from "../src/model/namespace-config.js";
import { refusesLosses, unacceptedLossOf } from "../src/sdk/admin/admin-calls.js";
import type { Context } from "./context.js";

export type YesOption = { readonly yes?: boolean | undefined };

type LossyRequest<Result> = YesOption & {
  /** A preview asks no question, and fails as the request would in a script. */
  readonly dryRun?: boolean | undefined;
  readonly send: (acceptLoss: boolean) => Promise<Result>;
  /** Describes the loss, if any, in a cluster whose nodes may ignore `accept_loss`. */
  readonly estimate: () => Promise<string | undefined>;
};

export function withYesOption(command: Command): Command {
  return command.option("--yes", "accept the loss of data that exists only in the cache");
}

/**
 * @throws {CacheError} LOSS_NOT_ACCEPTED in a script
 * @throws {UsageError} when the user declines
 */
export async function sendAccepting<Result>(
  context: Context,
  { yes, dryRun, send, estimate }: LossyRequest<Result>,
): Promise<Result> {
  if (yes) return send(true);
  const cluster = await context.withProgress("connecting", context.client.admin.cluster());
  let loss = refusesLosses(cluster) ? undefined : await estimate();
  if (loss === undefined) {
    try {
      return await send(false);
    } catch (error) {
      loss = unacceptedLossOf(error);
      if (loss === undefined) throw error;
    }
  }
  await context.confirmLoss(loss, { mayAsk: !dryRun });
  return send(true);
}

type RiskOf = (namespace: {
  readonly name: string;
  readonly config: NamespaceConfig;
  readonly mayHaveBacklog: boolean;
}) => Risk | undefined;

/** Describes a namespace's loss by its statistics, which also count dead and evictable items. */
export async function estimateLoss(
  context: Context,
  name: string,
  riskOf: RiskOf,
): Promise<string | undefined> {
  const { admin } = context.client;
  const { config } = await admin.namespace(name);
  if (riskOf({ name, config, mayHaveBacklog: true }) === undefined) return undefined;
  const [{ stats, silentNodes }, { shards, recovering }] = await context.withProgress(
    `counting the items of namespace ${name}`,
    Promise.all([admin.namespaceStats({ name }), admin.status()]),
  );
  const { items = 0, unflushed = 0 } = stats[0] ?? {};
  const isPartial =
    silentNodes.length > 0 ||
    shards.serving < shards.total ||
    recovering.some((one) => one.name === name && !one.locksOnly);
  const risk = riskOf({ name, config, mayHaveBacklog: unflushed > 0 });
  return risk && lossText(risk, { items, unflushed, isPartial });
}

/** Whether any namespace is configured to hold data that exists only in the cache. */
export async function mayHoldOnlyCopies({ client }: Context): Promise<boolean> {
  return (await client.admin.namespaces()).some((one) => deletionRisk(one) !== undefined);
}
