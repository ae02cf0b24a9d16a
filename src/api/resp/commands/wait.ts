// WAIT and WAITAOF: block until enough replicas have the connection's writes.

import { limits } from "../../../model/limits.js";
import type { Reply } from "../../../protocol/resp/reply.js";
import { type Args, bigintOf, CommandError, integerOf } from "../../../redis/types/args.js";
import { type Client, clientCommands } from "../client.js";

/** The longest delay that a Node.js timer supports. */
const timerMsMax = 2 ** 31 - 1;

async function wait(client: Client, [, count, timeout]: Args): Promise<Reply> {
  return Math.max(0, await awaitReplicas(client, integerOf(count), timeout));
}

/** Only with `journal=synced` does an acknowledgement mean that a write is on disk. */
async function waitAof(client: Client, [, local, count, timeout]: Args): Promise<Reply> {
  const [isLocal, required] = [integerOf(local) > 0, integerOf(count)];
  if (client.services.dispatcher.options.meta.of(client.namespace).isSynced) {
    const acked = await awaitReplicas(client, required, timeout);
    return acked < 0 ? [0, 0] : [1, acked];
  }
  if (!isLocal && integerOf(timeout) >= 0) return [0, 0];
  const rule = "WAITAOF cannot be used when numlocal is set but appendonly is disabled";
  throw new CommandError(
    isLocal ? `ERR ${rule}: it needs durable=true and journal=synced` : "ERR timeout is negative",
  );
}

async function awaitReplicas(
  client: Client,
  required: number,
  timeout: Uint8Array | undefined,
): Promise<number> {
  const ms = Number(bigintOf(timeout, "ERR timeout is not an integer or out of range"));
  if (ms < 0) throw new CommandError("ERR timeout is negative");
  if (ms >= 2 ** 63 - Date.now()) throw new CommandError("ERR timeout is out of range");
  const { dispatcher } = client.services;
  // A transaction waits for the current in-sync replicas, but not for additional ones.
  const mayWait = !client.isExecuting;
  const waiter = client.waits.begin(mayWait ? Math.min(ms, timerMsMax) : limits.defaultDeadlineMs);
  try {
    return await client.written.countReplicas(dispatcher, {
      wanted: mayWait ? required : 0,
      signal: waiter.signal,
    });
  } finally {
    waiter.done();
  }
}

export const waitCommands = clientCommands("server", {
  wait: [3, "Waits until enough replicas have the connection's writes.", { serve: wait }],
  waitaof: [4, "Waits until the connection's writes are synced to disk.", { serve: waitAof }],
});
