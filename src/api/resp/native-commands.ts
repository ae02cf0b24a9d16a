// Translates the most common Redis commands (GET, SET, INCR, DEL and variants) to native data plane
// requests. They bypass the Redis engine.
// Hot path: `npm run bench -- mix`.

import { emptyBytes } from "../../base/bytes.js";
import { CacheError } from "../../model/cache-error.js";
import type { DataReply, DataRequest, SetRequest, TtlChoice } from "../../model/data-request.js";
import { errorReply, ok, type Reply } from "../../protocol/resp/reply.js";
import type { ItemCommand } from "../../redis/commands/command.js";
import { setOptions } from "../../redis/commands/strings.js";
import { stringWriteEvents } from "../../redis/key-events.js";
import { type Args, bigintOf, wrongType } from "../../redis/types/args.js";
import { kindOf } from "../../redis/types/collections.js";
import { boundedTtl } from "../../redis/types/items.js";
import { deleteLocally } from "./batch/local-deletes.js";
import type { Client } from "./client.js";
import { type DispatchClient, errorOf } from "./command-dispatch.js";
import { andThen, type MaybeAsync } from "./maybe-async.js";
import type { NamespaceMeta } from "./namespace-meta.js";
import { filtersOwnWrites } from "./push/tracking.js";

const unconditional = { kind: "none" } as const;

/** Runs a command as a native request. Returns undefined, without effect, if it needs a step. */
export function runNative(
  client: Client,
  command: ItemCommand,
  args: Args,
  meta: NamespaceMeta,
  onApplied?: () => void,
): MaybeAsync<Reply> | undefined {
  const { tracker, namespace, readYourWrites } = client;
  const isWrite = command.writes === true;
  if (command.operation === "step" || meta.isRelayed || client.isImporter) return undefined;
  if (client.isNoTouch && !isWrite) return undefined;
  // A step reports more to client-side caches and subscribers, but cannot write to an origin.
  if (!isWrite || meta.config.writePolicy === "cache") {
    if (tracker !== undefined && (!isWrite || filtersOwnWrites(tracker))) return undefined;
    if (isWrite && meta.emitsEvents()) return undefined;
    if (client.copiesKeys && meta.marksCopies) return undefined;
  }
  const request = nativeRequest(command.name, args, client);
  if (request === undefined) return undefined;
  const { dispatcher, fastPath, completion } = client.services;
  const key = args[1] ?? emptyBytes;
  const isForReplicas = request.kind === "get" && request.readMode !== "linearizable";
  const moved = dispatcher.checkRedirect(client, key, isForReplicas);
  if (moved !== undefined) return moved;
  const routing = { readYourWrites, onApplied, sender: client };
  // ⚑ redis-delete-is-a-step
  const isLocalOnly = request.kind === "delete" && !isNativeDelete(command, meta);
  const executed = isLocalOnly
    ? deleteLocally(fastPath, request, onApplied)
    : dispatcher.execute(request, routing);
  if (executed === undefined) return undefined;
  return andThen(executed, (response) => {
    const reply = nativeReply(response);
    if (reply === undefined) return dispatcher.run(client, command, args, { onApplied });
    // After a SET whose condition fails, WAIT covers the value that it found.
    if (!isWrite || !("fence" in response)) return reply;
    const slot = meta.slotOf(key);
    const written = reply === null ? [] : [key];
    const sent = { client, namespace, tracker, slot, isRead: false, written };
    // The primary announces native deletes.
    const hasEvents = reply !== null && request.kind !== "delete" && meta.emitsEvents();
    const events = hasEvents ? stringWriteEvents(command.name, args, key) : [];
    const effects = { isChanged: true, seen: [], events, messages: [] };
    return completion.apply(sent, response.fence, effects) ?? reply;
  });
}

/**
 * A native delete without a request id may remove a cached item twice, so it is forwarded only
 * where a step would not reach the origin.
 */
export function isNativeDelete({ operation }: ItemCommand, meta: NamespaceMeta): boolean {
  return operation === "delete" && meta.config.writePolicy !== "cache";
}

function setRequest(
  namespace: string,
  key: Uint8Array,
  value: Uint8Array,
  ttl: TtlChoice,
  condition: SetRequest["condition"] = unconditional,
): SetRequest {
  return {
    kind: "set",
    namespace,
    key,
    value,
    ttl,
    ttlJitterPct: ttl === "default" ? undefined : 0,
    tags: [],
    graceMs: undefined,
    condition,
    writeConcern: undefined,
    loadStamp: undefined,
    identity: undefined,
  };
}

function incrementRequest(namespace: string, key: Uint8Array, by: bigint): DataRequest | undefined {
  const delta = Number(by);
  if (!Number.isSafeInteger(delta)) return undefined;
  return {
    kind: "increment",
    namespace,
    key,
    delta,
    initial: 0,
    ttl: "default",
    writeConcern: undefined,
    identity: undefined,
  };
}

/**
 * The native request of a command; undefined if it needs a step.
 * @throws {CommandError} when the arguments are malformed
 */
function nativeRequest(
  name: string,
  args: Args,
  client: Pick<DispatchClient, "namespace" | "readMode">,
): DataRequest | undefined {
  const { namespace } = client;
  const key = args[1] ?? emptyBytes;
  const value = args[2] ?? emptyBytes;
  // The native API has no empty key.
  if (key.length === 0) return undefined;
  switch (name) {
    case "get":
      return { kind: "get", namespace, key, readMode: client.readMode };
    case "set": {
      if (args.length === 3) return setRequest(namespace, key, value, "default");
      const { condition, returnsOld, ttl } = setOptions(args, Date.now());
      if (returnsOld || ttl === "keep" || (typeof ttl === "number" && ttl <= 0)) return undefined;
      if (typeof condition === "object") return undefined;
      const conditionKinds = { NX: "if-absent", XX: "if-present" } as const;
      const kind = condition === undefined ? "none" : conditionKinds[condition];
      const effectiveTtl = typeof ttl === "number" ? boundedTtl(ttl) : ttl;
      return setRequest(namespace, key, value, effectiveTtl, { kind });
    }
    case "incr":
      return incrementRequest(namespace, key, 1n);
    case "decr":
      return incrementRequest(namespace, key, -1n);
    case "incrby":
      return incrementRequest(namespace, key, bigintOf(value));
    case "decrby":
      return incrementRequest(namespace, key, -bigintOf(value));
    case "del":
    case "unlink":
      return args.length === 2 ? { kind: "delete", namespace, key } : undefined;
    default:
      return undefined;
  }
}

/** The reply to a native request; undefined if it needs a step. */
function nativeReply(reply: DataReply | CacheError): Reply | undefined {
  if (reply instanceof CacheError) {
    // The value is outside the native range or not numeric; a step handles both as Redis does.
    return reply.code === "NOT_AN_INTEGER" ? undefined : errorOf(reply);
  }
  switch (reply.kind) {
    case "get":
      // A partitioned region serves values of any age, if the namespace allows that.
      if (reply.status !== "HIT" && reply.status !== "STALE") return null;
      return kindOf(reply.value) === "string" ? reply.value : errorReply(wrongType);
    case "set":
      return reply.status === "STORED" ? ok : null;
    case "increment":
      return reply.value;
    case "delete":
      return reply.existed ? 1 : 0;
    default:
      return undefined;
  }
}
