// HOLDFAST.INVALIDATE: invalidation by tag for Redis clients.

import { tagsProblem } from "../../../model/argument-check.js";
import { CacheError } from "../../../model/cache-error.js";
import { limits } from "../../../model/limits.js";
import { demand } from "../../../redis/commands/command.js";
import { type Args, syntaxError, upper } from "../../../redis/types/args.js";
import { errorReply, ok, type Reply } from "../../../resp/reply.js";
import { type Client, clientCommands } from "../client.js";
import { errorOf } from "../data.js";

function tagsIn(args: Args): string[] {
  return args.slice(2).map((arg) => Buffer.from(arg).toString("utf8"));
}

async function invalidate(client: Client, args: Args): Promise<Reply> {
  if (upper(args[1]) !== "TAG" || args.length < 3) return errorReply(syntaxError);
  const done = await client.services.keyspace.invalidate(client.namespace, tagsIn(args));
  if (done instanceof CacheError) return errorOf(done);
  client.readYourWrites.recordAll(done.parts);
  const failed = done.parts.find(({ error }) => error !== undefined)?.error;
  return failed === undefined ? ok : errorOf(failed);
}

export const tagCommands = clientCommands("tags", {
  "holdfast.invalidate": [
    -3,
    "Invalidates all values with the given tags: HOLDFAST.INVALIDATE TAG a b.",
    {
      writes: true,
      serve: invalidate,
      precheck: (args) => demand(tagsProblem(tagsIn(args), limits.invalidateTargetsMax)),
    },
  ],
});
