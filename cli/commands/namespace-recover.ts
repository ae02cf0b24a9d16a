// `cachectl namespace recover`: reopens a namespace without waiting for an import or for the
// missing nodes that have its data, or grants locks again without waiting for lost ones to expire.

import type { Command } from "commander";
import type { ChangeView } from "../../src/sdk/admin/admin-view.js";
import type { Context } from "../context.js";
import { argument, type RegisterVerb } from "../verb.js";

/** Opens a namespace that awaits an import. Resolves once all shards serve it. */
export async function openNamespace({ client }: Context, name: string): Promise<ChangeView> {
  const change = await client.admin.recoverNamespace(name);
  await client.admin.waitEffective(name, change.index);
  return change;
}

export function addNamespaceRecover(namespace: Command, register: RegisterVerb): void {
  const recover = namespace
    .command("recover")
    .description("reopen a namespace despite missing nodes, damage or no import; may lose writes")
    .argument("<name>")
    .option(
      "--locks",
      "only resume granting locks, without waiting for locks lost in a failure to expire",
    );
  register<{ locks?: boolean }>(recover, async (context, call) => {
    const name = argument(call, 0);
    const locks = call.options.locks === true;
    const { admin } = context.client;
    const opens = !locks && (await admin.namespace(name)).awaitsImport === true;
    const work = opens ? openNamespace(context, name) : admin.recoverNamespace(name, { locks });
    const { id: shards, index } = await context.change(`recovering ${name}`, work);
    const what = locks ? "lost locks to expire" : "missing nodes";
    return context.emit({ name, shards, index }, () => {
      if (opens) return `${name} is open, and no longer waits for an import`;
      if (shards === 0) return `${name} is not waiting for ${what}`;
      const next = locks ? "" : "; cachectl losses shows the outcome";
      return `${name} no longer waits for ${what}${next}`;
    });
  });
}
