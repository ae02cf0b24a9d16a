// HOLDFAST.LOAD and HOLDFAST.FILL: cache stampede protection for Redis clients, in which one caller
// gets a lease to load a missing key (PROTOCOL §C4). A lease belongs to its token, not to a
// connection, since a pool may send the fill over any other.

import { CacheError, invalid } from "../../../model/cache-error.js";
import type {
  DataReply,
  FillRequest,
  LoadRequest,
  ReplyFence,
} from "../../../model/data-request.js";
import { errorReply, type Reply } from "../../../protocol/resp/reply.js";
import { stringWriteEvents } from "../../../redis/key-events.js";
import { type Args, wrongType } from "../../../redis/types/args.js";
import { kindOf } from "../../../redis/types/collections.js";
import { releaseLease } from "../../../service/release-lease.js";
import { type Client, clientCommands } from "../client.js";
import { errorOf } from "../command-dispatch.js";
import { andThen, type MaybeAsync } from "../maybe-async.js";
import { LoadOrder } from "./load-order.js";
import { parseFill, parseLease, parseLoad } from "./load-requests.js";

type Response = DataReply | CacheError;

/** The token of a caller that loads without a lease. Its fill stores nothing. */
const noLease = 0;
const unleasedMiss: Reply = ["MISS", null, String(noLease)];
const loading: Reply = ["LOADING", null, null];
const unexpected = errorReply("ERR unexpected response from the shard");

function load(client: Client, args: Args): MaybeAsync<Reply> {
  const { namespace, services, readYourWrites } = client;
  const { dispatcher } = services;
  const parsed = parseLoad(namespace, args);
  const moved = dispatcher.checkRedirect(client, parsed.key, parsed.bounded !== undefined);
  if (moved !== undefined) return moved;
  const { isUnused } = dispatcher.options.meta.of(namespace);
  // ⚑ redis-lease-needs-write
  const mayFill = client.may("write", namespace);
  // The request would create the database.
  if (isUnused && !mayFill) return unleasedMiss;
  // ⚑ redis-load-takes-lease
  const request: LoadRequest = mayFill ? parsed : { ...parsed, lease: "none" };
  const order = LoadOrder.of(client);
  const position = order.next();
  const replyTo = (response: Response): Reply => {
    if ("lease" in response && response.lease !== undefined) order.onLeased(position);
    return loadReply(client, request, response);
  };
  // Most requests are hits, which must not count as blocked.
  return andThen(dispatcher.execute({ ...request, waitMs: 0 }, { readYourWrites }), (response) => {
    const reply = replyTo(response);
    if (reply !== loading || request.waitMs === 0 || !order.mayWait(position)) return reply;
    order.waiting.add(position);
    const waiting = awaitLoad(client, { ...request, bounded: undefined }, replyTo);
    return waiting.finally(() => order.waiting.delete(position));
  });
}

/** Waits for another caller's load, or until the client is unblocked or disconnects. */
async function awaitLoad(
  client: Client,
  request: LoadRequest,
  replyTo: (response: Response) => Reply,
): Promise<Reply> {
  const { services, readYourWrites, waits } = client;
  const { signal, done } = waits.begin(0);
  let isAnswered = false;
  const unblocked = new Promise<Reply>((resolve) => {
    signal.addEventListener("abort", () => isAnswered || resolve(loading));
  });
  try {
    const replied = andThen(
      services.dispatcher.execute(request, { readYourWrites }),
      (response) => {
        isAnswered = true;
        if (!signal.aborted) return replyTo(response);
        release(client, request, response);
        return loading;
      },
    );
    return await Promise.race([replied, unblocked]);
  } finally {
    done();
  }
}

function loadReply(client: Client, request: LoadRequest, response: Response): Reply {
  if (response instanceof CacheError) return errorOf(response);
  if (response.kind !== "get") return unexpected;
  const { status, value, lease } = response;
  const { namespace } = request;
  // The role may have been revoked while the request waited.
  const denied = client.denial("read", namespace);
  const error = denied ?? (kindOf(value) === "string" ? undefined : errorReply(wrongType));
  const isLeased =
    lease !== undefined && !error && mayHoldLease(client, namespace, status === "HIT");
  if (!isLeased) release(client, request, response);
  if (error !== undefined) return error;
  if (status === "LOADING") return loading;
  if (status === "MISS" && !isLeased) return unleasedMiss;
  client.received(value.length);
  const hasValue = status === "HIT" || status === "STALE";
  return [status, hasValue ? value : null, isLeased ? String(lease.stamp) : null];
}

function mayHoldLease(client: Client, namespace: string, isRefresh: boolean): boolean {
  const { dispatcher, clients } = client.services;
  // A live unevictable item may exist nowhere else, so a loaded value must not replace it.
  // ⚑ redis-refresh-spares-data
  if (isRefresh && dispatcher.options.meta.of(namespace).config.eviction === "none") return false;
  return clients.has(client.id) && client.may("write", namespace);
}

/** Releases the response's lease, if any, so that other callers need not wait for it to expire. */
function release({ services }: Client, request: LoadRequest, response: Response): void {
  const lease = "lease" in response ? response.lease?.stamp : undefined;
  const { cache, clock } = services.dispatcher.options;
  if (lease !== undefined) releaseLease(cache, clock, { ...request, lease });
}

function fill(client: Client, args: Args): MaybeAsync<Reply> {
  const { namespace, services, readYourWrites } = client;
  const { dispatcher } = services;
  const held = parseLease(namespace, args);
  const moved = dispatcher.checkRedirect(client, held.key);
  if (moved !== undefined) return moved;
  let request: FillRequest;
  try {
    request = parseFill(held, args);
  } catch (error) {
    // The client will not correct its fill, so other callers must not wait for one.
    releaseLease(dispatcher.options.cache, dispatcher.options.clock, held);
    throw error;
  }
  if (request.lease === noLease) return 0;
  return andThen(
    dispatcher.execute(request, { readYourWrites, sender: client }),
    (response): Reply => {
      if (response instanceof CacheError) return errorOf(response);
      if (response.kind !== "fill") return unexpected;
      if (response.status === "STORED") applyEffects(client, request, response.fence);
      return response.status === "SUPERSEDED" ? 0 : 1;
    },
  );
}

/** Lets WAIT, client-side caches and keyspace events treat a stored value like a SET. */
function applyEffects(client: Client, request: FillRequest, fence: ReplyFence): void {
  const { namespace, key, loaded, ttl } = request;
  const { services, tracker } = client;
  const meta = services.dispatcher.options.meta.of(namespace);
  const hasEvents = loaded.kind === "value" && meta.emitsEvents();
  const events = hasEvents ? stringWriteEvents(ttl === "default" ? "set" : "setex", [], key) : [];
  const slot = meta.slotOf(key);
  const sent = { client, namespace, tracker, slot, isRead: false, written: [key] };
  services.completion.apply(sent, fence, { isChanged: true, seen: [], events, messages: [] });
}

/** Neither command is part of an atomic operation, so WATCH could not protect it. */
function rejectInTransaction(): never {
  const text = "HOLDFAST.LOAD and HOLDFAST.FILL are not allowed inside MULTI; use a plain pipeline";
  throw invalid(text);
}

const common = {
  keys: { first: 1, last: 1, step: 1 },
  precheck: rejectInTransaction,
  isOrderedBySlot: true,
};

export const loadCommands = clientCommands("coordination", {
  "holdfast.load": [
    -2,
    "Returns a string, or on a miss a token that lets one caller load it.",
    { operation: "get", serve: load, ...common },
  ],
  "holdfast.fill": [
    -4,
    "Stores a loaded value unless it is outdated: HOLDFAST.FILL key token VALUE v.",
    { writes: true, operation: "set", serve: fill, ...common },
  ],
});
