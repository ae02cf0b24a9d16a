// HOLDFAST.INVALIDATE: invalidation by tag for Redis clients.

import { assertValid, tagsProblem } from "../../../model/argument-check.js";
import { CacheError } from "../../../model/cache-error.js";
import { limits } from "../../../model/limits.js";
import { errorReply, ok, type Reply } from "../../../protocol/resp/reply.js";
import { type Args, syntaxError, upper } from "../../../redis/types/args.js";
import { type Client, clientCommands } from "../client.js";
import { errorOf } from "../command-dispatch.js";

function tagsIn(args: Args): string[] {
  return args.slice(2).map((arg) => Buffer.from(arg).toString("utf8"));
}

async function invalidate(client: Client, args: Args): Promise<Reply> {
  if (upper(args[1]) !== "TAG" || args.length < 3) return errorReply(syntaxError);
  const receipt = await client.services.keyspace.invalidate(client.namespace, tagsIn(args), client);
  if (receipt instanceof CacheError) return errorOf(receipt);
  client.readYourWrites.recordAll(receipt.parts);
  const failed = receipt.parts.find(({ error }) => error !== undefined)?.error;
  return failed === undefined ? ok : errorOf(failed);
}

export const tagCommands = clientCommands("tags", {
  "holdfast.invalidate": [
    -3,
    "Invalidates all values with the given tags: HOLDFAST.INVALIDATE TAG a b.",
    {
      writes: true,
      serve: invalidate,
      precheck: (args) => assertValid(tagsProblem(tagsIn(args), limits.invalidateTargetsMax)),
    },
  ],
});
