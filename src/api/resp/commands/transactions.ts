// MULTI, EXEC, DISCARD, WATCH and UNWATCH. Queued commands are executed by ../transaction-run.ts.

import { emptyBytes } from "../../../base/bytes.js";
import type { Slot } from "../../../model/ids.js";
import { errorReply, ok, type Reply } from "../../../protocol/resp/reply.js";
import { type Args, textOf } from "../../../redis/types/args.js";
import { type Client, clientCommands, type WatchedKey } from "../client.js";
import { encodedText } from "../data.js";
import { withCleanup } from "../maybe-async.js";
import { runTransaction } from "../transaction-run.js";
import { recordFailedWatch, watchedNames } from "../transaction-watch.js";

const execAborted = "EXECABORT Transaction discarded because of previous errors.";

function multi(client: Client): Reply {
  if (client.transaction !== undefined) return errorReply("ERR MULTI calls can not be nested");
  const { database, namespace } = client;
  client.transaction = { queued: [], selected: { database, namespace }, failed: false, bytes: 0 };
  return ok;
}

function exec(client: Client): Reply | Promise<Reply> {
  const { transaction, watched } = client;
  client.transaction = undefined;
  client.watched = [];
  if (transaction === undefined) return errorReply("ERR EXEC without MULTI");
  if (transaction.failed) return errorReply(execAborted);
  client.isExecuting = true;
  return withCleanup(
    () => runTransaction(client, transaction.queued, watched),
    () => {
      client.isExecuting = false;
    },
  );
}

async function watch(client: Client, [, ...keys]: Args): Promise<Reply> {
  if (client.transaction !== undefined) return errorReply("ERR WATCH inside MULTI is not allowed");
  const { watched, namespace, services } = client;
  const watchedKeys = watchedNames(
    watched.filter(({ failure }) => failure === undefined),
    namespace,
  );
  const added = new Map<Slot, Map<string, Uint8Array>>();
  const slotOf = services.data.options.slots.slotsOf(namespace);
  for (const key of keys) {
    const slot = slotOf(key);
    const group = added.get(slot) ?? new Map<string, Uint8Array>();
    if (!watchedKeys.has(textOf(key))) added.set(slot, group.set(textOf(key), key.slice()));
  }
  // A rejected WATCH watches none of its keys.
  const marked: WatchedKey[] = [];
  for (const group of added.values()) {
    const slotKeys = [...group.values()];
    const work = { kind: "marks", keys: slotKeys } as const;
    const response = await services.data.step(client, slotKeys[0] ?? emptyBytes, {
      work,
      isRead: true,
    });
    if ("kind" in response) {
      recordFailedWatch(client, keys, response.text);
      return response;
    }
    for (const [at, key] of slotKeys.entries()) {
      marked.push({ key, namespace, mark: encodedText(response.replies[at] ?? null) });
    }
  }
  const retried = watchedNames(marked, namespace);
  const others = watched.filter(
    (one) => one.namespace !== namespace || !retried.has(textOf(one.key)),
  );
  client.watched = others.concat(marked);
  return ok;
}

const immediate = { isImmediate: true } as const;

export const transactionCommands = clientCommands("transactions", {
  multi: [1, "Begins a transaction.", { ...immediate, serve: multi }],
  exec: [1, "Runs the transaction.", { ...immediate, operation: "step", serve: exec }],
  discard: [
    1,
    "Discards the transaction.",
    {
      ...immediate,
      serve: (client) => {
        if (client.transaction === undefined) return errorReply("ERR DISCARD without MULTI");
        client.transaction = undefined;
        client.watched = [];
        return ok;
      },
    },
  ],
  watch: [
    -2,
    "Aborts the next transaction if one of the keys changes.",
    { ...immediate, keys: { first: 1, last: -1, step: 1 }, operation: "step", serve: watch },
  ],
  unwatch: [
    1,
    "Stops watching all keys.",
    {
      serve: (client) => {
        client.watched = [];
        return ok;
      },
    },
  ],
});
