// MULTI, EXEC, DISCARD, WATCH and UNWATCH. Queued commands are executed by ../transaction-run.ts.

import { setImmediate as nextTurn } from "node:timers/promises";
import { emptyBytes } from "../../../base/bytes.js";
import { appendTo } from "../../../base/maps.js";
import type { Slot } from "../../../model/ids.js";
import { type ErrorReply, errorReply, ok, type Reply } from "../../../protocol/resp/reply.js";
import { type Args, textOf } from "../../../redis/types/args.js";
import { type Client, clientCommands, type WatchedKey } from "../client.js";
import { encodedText } from "../command-dispatch.js";
import { withCleanup } from "../maybe-async.js";
import { runTransaction } from "../transaction-run.js";
import { recordFailedWatch, watchedAtOnce, watchedNames } from "../transaction-watch.js";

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

async function watch(client: Client, args: Args): Promise<Reply> {
  if (client.transaction !== undefined) return errorReply("ERR WATCH inside MULTI is not allowed");
  const keys = args.slice(1);
  const { watched, namespace } = client;
  const valid = watched.filter(({ failure }) => failure === undefined);
  const known = watchedNames(valid, namespace);
  // A rejected WATCH watches none of its keys.
  const marked: WatchedKey[] = [];
  for (let at = 0; at < keys.length; at += watchedAtOnce) {
    if (at > 0) await nextTurn();
    const added = keys.slice(at, at + watchedAtOnce).filter((key) => {
      const name = textOf(key);
      return !known.has(name) && known.add(name);
    });
    const failure = await mark(client, namespace, added, marked);
    if (failure === undefined) continue;
    recordFailedWatch(client, keys, failure.text);
    return failure;
  }
  // The keys of an earlier WATCH that failed may be watched now.
  const isRetried = (one: WatchedKey): boolean =>
    one.failure !== undefined && one.namespace === namespace && known.has(textOf(one.key));
  client.watched = watched.filter((one) => !isRetried(one)).concat(marked);
  return ok;
}

/** Reads the keys' marks into `marked`, slot by slot. */
async function mark(
  client: Client,
  namespace: string,
  keys: Args,
  marked: WatchedKey[],
): Promise<ErrorReply | undefined> {
  const { dispatcher } = client.services;
  const slotOf = dispatcher.options.slots.slotsOf(namespace);
  const groups = new Map<Slot, Uint8Array[]>();
  for (const key of keys) appendTo(groups, slotOf(key), key.slice());
  for (const slotKeys of groups.values()) {
    const work = { kind: "marks", keys: slotKeys } as const;
    const response = await dispatcher.step(client, slotKeys[0] ?? emptyBytes, {
      work,
      isRead: true,
    });
    if ("kind" in response) return response;
    for (const [at, key] of slotKeys.entries()) {
      marked.push({ key, namespace, mark: encodedText(response.replies[at] ?? null) });
    }
  }
  return undefined;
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
