// `cachectl version`: the release of this program, and the cluster version.

import type { Command } from "commander";
import { CacheError } from "../../src/model/cache-error.js";
import type { ClusterStatus } from "../../src/sdk/index.js";
import type { Context } from "../context.js";
import type { RegisterVerb } from "../verb.js";
import { upgradeText } from "./cluster.js";

export function addVersion(program: Command, register: RegisterVerb): void {
  const version = program
    .command("version")
    .description("show the version of cachectl, and that of the cluster if it responds")
    .option("--client", "do not contact the cluster");
  register<{ client?: boolean }>(version, async (context, { options }) => {
    const client = program.version();
    const status = options.client ? undefined : await statusIfAvailable(context);
    return context.emit({ client, clusterVersion: status?.version ?? null }, () => {
      const cluster = status ? [`cluster version ${status.version}`, upgradeText(status)] : [];
      return [`cachectl ${client}`, ...cluster].filter(Boolean).join("\n");
    });
  });
}

async function statusIfAvailable(context: Context): Promise<ClusterStatus | undefined> {
  try {
    return await context.withProgress("fetching status", context.client.admin.status());
  } catch (error) {
    if (!(error instanceof CacheError)) throw error;
    context.note(`cachectl: the cluster version is unknown: ${error.message}`);
    return undefined;
  }
}
