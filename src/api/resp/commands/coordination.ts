// HOLDFAST.LIMIT and HOLDFAST.LOCK: the SDK's rate limits and distributed locks for Redis clients.

import { CacheError } from "../../../model/cache-error.js";
import {
  buildLimitRequest,
  buildLockRequest,
  type CoordinationRequest,
  coordinationStep,
  decodeResponse,
} from "../../../model/coordination/coordinate.js";
import { parseDuration } from "../../../model/quantity.js";
import type { Reply } from "../../../protocol/resp/reply.js";
import { type Args, CommandError, integerOf, textOf, upper } from "../../../redis/types/args.js";
import { type Client, clientCommands } from "../client.js";
import { errorOf } from "../command-dispatch.js";

/** How long a waiter keeps its queue position without polling. */
const queueTtlMs = 5000;
const lockActions = ["TAKE", "RENEW", "LEAVE"];

function durationOf(arg: Uint8Array | undefined): number {
  const ms = parseDuration(textOf(arg ?? new Uint8Array(0)));
  if (ms !== undefined) return ms;
  throw new CommandError("ERR invalid duration; use milliseconds or a value such as 10s or 1m");
}

async function execute(
  client: Client,
  key: Uint8Array | undefined,
  query: () => CoordinationRequest,
): Promise<Reply> {
  const { namespace, services, readYourWrites, hold } = client;
  try {
    const request = coordinationStep({ namespace, key: key ?? new Uint8Array(0) }, query());
    const moved = services.dispatcher.checkRedirect(client, request.key);
    if (moved !== undefined) return moved;
    const reply = await services.dispatcher.execute({ ...request, hold }, { readYourWrites });
    if (reply instanceof CacheError) return errorOf(reply);
    if (reply.kind !== "step") throw new CommandError("ERR unexpected response from the shard");
    const response = decodeResponse(reply.result);
    if (response.kind === "lock") return [response.fenceToken, response.ahead, response.heldMs];
    const { allowed, remaining, retryAfterMs, resetMs } = response;
    return [allowed ? 1 : 0, remaining, retryAfterMs, resetMs];
  } catch (error) {
    if (error instanceof CacheError) return errorOf(error);
    throw error;
  }
}

function limit(client: Client, [, key, max, period, cost]: Args): Promise<Reply> {
  return execute(client, key, () =>
    buildLimitRequest({
      max: integerOf(max),
      periodMs: durationOf(period),
      cost: cost === undefined ? undefined : integerOf(cost),
    }),
  );
}

function lock(client: Client, [, action, key, owner, ttl]: Args): Promise<Reply> {
  return execute(client, key, () =>
    buildLockRequest({
      owner: textOf(owner ?? new Uint8Array(0)),
      want: lockActions.indexOf(upper(action)),
      ttlMs: ttl === undefined ? 0 : durationOf(ttl),
      placeMs: queueTtlMs,
    }),
  );
}

export const coordinationCommands = clientCommands("coordination", {
  "holdfast.limit": [
    -4,
    "Counts an event against a rate limit: HOLDFAST.LIMIT key 5 1m.",
    { writes: true, keys: { first: 1, last: 1, step: 1 }, operation: "step", serve: limit },
  ],
  "holdfast.lock": [
    -4,
    "Acquires, renews or releases a lock: HOLDFAST.LOCK TAKE key owner 10s.",
    {
      writes: true,
      keys: { first: 2, last: 2, step: 1 },
      parts: { take: 5, renew: 5, leave: 4 },
      operation: "step",
      serve: lock,
    },
  ],
});
