// `cachectl worker`: ends the health warning about a worker that was retired on purpose.

import type { Command } from "commander";
import { isRegisteredKind, registeredKinds } from "../../src/model/worker-jobs.js";
import { UsageError } from "../exit-code.js";
import type { RegisterVerb } from "../verb.js";

export function addWorker(program: Command, register: RegisterVerb): void {
  const forget = program
    .command("worker")
    .description("manage the workers that health checks expect")
    .command("forget")
    .description("stop expecting a retired worker; a running one registers again")
    .argument("<kind>", registeredKinds.join(" or "))
    .argument("[names...]", "namespaces for cdc, [USER/]CDN or proxy for purge; default: all");
  register(forget, async (context, call) => {
    const [kind = "", ...names] = call.args;
    if (!isRegisteredKind(kind)) {
      throw new UsageError(`the kind must be ${registeredKinds.join(" or ")}, not "${kind}"`);
    }
    const work = context.client.admin.forgetWorkers(kind, names.length === 0 ? "all" : names);
    await context.change("forgetting the worker", work);
    const which = names.length === 0 ? "all" : names.join(", ");
    return context.emit({ kind, names }, () => `${kind} workers forgotten: ${which}`);
  });
}
