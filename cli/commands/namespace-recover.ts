// `cachectl namespace recover`: reopens a durable namespace without waiting for the missing nodes
// that have its data, or grants locks again without waiting for lost ones to expire.

import type { Command } from "commander";
import { argument, type RegisterVerb } from "../verb.js";

export function addNamespaceRecover(namespace: Command, register: RegisterVerb): void {
  const recover = namespace
    .command("recover")
    .description("reopen a durable namespace despite missing nodes or damage; may lose writes")
    .argument("<name>")
    .option(
      "--locks",
      "only resume granting locks, without waiting for locks lost in a failure to expire",
    );
  register<{ locks?: boolean }>(recover, async (context, call) => {
    const name = argument(call, 0);
    const locks = call.options.locks === true;
    const work = context.client.admin.recoverNamespace(name, { locks });
    const { id: shards, index } = await context.change(`recovering ${name}`, work);
    const what = locks ? "lost locks to expire" : "missing nodes";
    return context.emit({ name, shards, index }, () => {
      if (shards === 0) return `${name} is not waiting for ${what}`;
      const next = locks ? "" : "; cachectl losses shows the outcome";
      return `${name} no longer waits for ${what}${next}`;
    });
  });
}
