// gRPC handlers of CacheService. They only translate requests and responses; the service layer
// decides everything about the data.

import type { UntypedServiceImplementation } from "@grpc/grpc-js";
import type { ShardResult } from "../../driver/shard/shard-call.js";
import { cache } from "../../gen/messages.js";
import { CacheError } from "../../model/cache-error.js";
import type { DataReply, DataRequest } from "../../model/data-request.js";
import { limits } from "../../model/limits.js";
import type { ShardMap } from "../../model/shard-map.js";
import { withFingerprint } from "../../model/write-fingerprint.js";
import { enlargeWindow } from "../../platform/peer/peer-window.js";
import { leaseOf } from "../../service/cache-service.js";
import type { ClientCache } from "../../service/client-cache.js";
import type { InvalidationService } from "../../service/invalidation/invalidation.js";
import { cursorEnd, type KeyScan } from "../../service/key-scan.js";
import { releaseLease } from "../../service/release-lease.js";
import type { RequestBatch } from "../../service/request-batch.js";
import { recheckDataAccess } from "../admission/data-access.js";
import { BatchCall } from "./batch-call.js";
import { coordinationResult, limitRequest, lockRequest } from "./coordination-translation.js";
import { runInvalidation } from "./invalidate-call.js";
import { invalidateResponse } from "./invalidate-translation.js";
import { fillRequest, fillResponse } from "./load-translation.js";
import { ReadYourWritesTable } from "./read-your-writes.js";
import {
  deleteResponse,
  getResponse,
  incrementResponse,
  setResponse,
  touchResponse,
} from "./reply-translation.js";
import { checkRange, namespaceName } from "./request-fields.js";
import {
  deleteRequest,
  getRequest,
  incrementRequest,
  setRequest,
  touchRequest,
} from "./request-translation.js";
import { HeldLeases } from "./session/held-leases.js";
import { advanceToken } from "./session-tokens.js";
import { type CallContext, unary } from "./unary.js";

const { ReadMode } = cache.v1;

type V1 = typeof cache.v1;
type Message<Name extends keyof V1> = V1[Name] extends { prototype: infer T } ? T : never;

export type CacheBackend = {
  readonly cache: ClientCache;
  readonly newBatch: () => RequestBatch;
  readonly invalidations: Pick<InvalidationService, "invalidate" | "subscriptions" | "receipts">;
  readonly keys: Pick<KeyScan, "scan">;
  /** This node's region, for `served_by`. */
  readonly region: string;
  readonly map: () => ShardMap;
  /** A namespace's `ttl_negative`. */
  readonly negativeMsOf: (namespace: string) => number | undefined;
  /** Whether callers leave retries to this node, as generated gRPC stubs do. */
  readonly waitsForFailover?: boolean;
};

/** About how many keys a scan returns by default. */
const defaultScanCount = 100;

export function cacheHandlers(
  context: CallContext,
  backend: CacheBackend,
): UntypedServiceImplementation {
  const leases = new HeldLeases({
    releaseLease: (lease) => releaseLease(backend.cache, context.clock, lease),
  });
  const connections = new ReadYourWritesTable();
  const operation = handlerFactory(context, backend, { leases, connections });
  /** Adds the updated session token to a response. For reads, it includes the caller's token. */
  const withToken = (
    response: { sessionToken?: Uint8Array | null | undefined },
    reply: DataReply,
    request: Parameters<typeof advanceToken>[2],
  ): object => {
    response.sessionToken = advanceToken(reply.fence, backend.map(), request);
    return response;
  };

  return {
    get: operation(getRequest, (reply, request) => {
      const response = getResponse(asKind("get", reply), backend.region);
      if (response.lease) response.lease.ttlNegativeMs = backend.negativeMsOf(request.namespace);
      return request.readMode === ReadMode.SESSION ? withToken(response, reply, request) : response;
    }),
    set: operation(setRequest, (reply, { key }) =>
      withToken(setResponse(asKind("set", reply)), reply, { key }),
    ),
    delete: operation(deleteRequest, (reply, { key }) =>
      withToken(deleteResponse(asKind("delete", reply)), reply, { key }),
    ),
    touch: operation(touchRequest, (reply, { key }) =>
      withToken(touchResponse(asKind("touch", reply)), reply, { key }),
    ),
    increment: operation(incrementRequest, (reply, { key }) =>
      withToken(incrementResponse(asKind("increment", reply)), reply, { key }),
    ),
    limit: operation(limitRequest, (reply) => coordinationResult(asKind("step", reply)).limit),
    lock: operation(lockRequest, (reply) => coordinationResult(asKind("step", reply)).lock),
    batch: unary<Message<"BatchRequest">, cache.v1.BatchResponse.$Properties>(
      context,
      (request, deadline, reply, caller, trace) => {
        const { region, map, waitsForFailover } = backend;
        const readYourWrites = connections.forPeer(reply.peer, context.clock.now());
        const batch = backend.newBatch();
        const call = { caller, deadline, trace, reply, readYourWrites, waitsForFailover };
        new BatchCall(request, { context, batch, leases, region, map, ...call }).run();
      },
    ),
    invalidate: invalidateHandler(context, backend, connections),
    scan: scanHandler(context, backend),
    fill: operation(fillRequest, (reply, { key }) =>
      withToken(fillResponse(asKind("fill", reply)), reply, { key }),
    ),
  };
}

/** Creates an operation's handler from its request decoder and reply encoder. */
function handlerFactory(
  context: CallContext,
  backend: CacheBackend,
  {
    leases,
    connections,
  }: { readonly leases: HeldLeases; readonly connections: ReadYourWritesTable },
) {
  return <Request extends { readonly epoch: number }, Response>(
    read: (message: Request) => DataRequest,
    write: (reply: DataReply, message: Request) => Response,
  ): UntypedServiceImplementation[string] => {
    return unary<Request, Response>(context, (message, deadline, reply, caller, trace) => {
      const { isAwaited } = reply;
      const readYourWrites = connections.forPeer(reply.peer, context.clock.now());
      const options = {
        deadline,
        mayForward: true,
        epoch: message.epoch,
        trace,
        isAwaited,
        waitsForFailover: backend.waitsForFailover,
        readYourWrites,
        sender: reply.client,
      };
      const request = withFingerprint(read(message));
      const respond = (executed: ShardResult): void => {
        const revoked = recheckDataAccess(context.guard, caller, request);
        if (!isAwaited() || revoked !== undefined) leases.onUndelivered(request, executed);
        if (!isAwaited()) return;
        if (revoked !== undefined) reply.fail(revoked);
        else if (executed.ok) reply.ok(write(executed.reply, message));
        else reply.fail(executed.error);
      };
      backend.cache.execute(request, options, (executed) => {
        // After a stall, a request is read before the close that follows it. Sockets are polled
        // between two immediates, so the lease does not go to a caller that left long ago.
        if (leaseOf(executed) === undefined) respond(executed);
        else setImmediate(() => setImmediate(respond, executed));
      });
    });
  };
}

function invalidateHandler(
  context: CallContext,
  backend: CacheBackend,
  connections: ReadYourWritesTable,
): UntypedServiceImplementation[string] {
  const handle = unary<Message<"InvalidateRequest">, cache.v1.InvalidateResponse.$Properties>(
    context,
    (request, deadline, reply, caller, trace) => {
      const { waitsForFailover } = backend;
      const { isAwaited, client } = reply;
      const writable = context.guard.view(caller, "write");
      const call = { deadline, trace, waitsForFailover, isAwaited, client, writable };
      runInvalidation(backend.invalidations, request, call, (result, parts) => {
        connections.forPeer(reply.peer, context.clock.now())?.recordAll(parts);
        if (result instanceof CacheError) reply.fail(result);
        else reply.ok(invalidateResponse(result, backend.map().mapVersion));
      });
    },
  );
  return (...[call, send]: Parameters<typeof handle>) => {
    if (call.request.fromLink) enlargeWindow(call);
    handle(call, send);
  };
}

function scanHandler(
  context: CallContext,
  backend: CacheBackend,
): UntypedServiceImplementation[string] {
  return unary<Message<"ScanRequest">, cache.v1.ScanResponse.$Properties>(
    context,
    (request, deadline, reply) => {
      const { cursor, count, prefix, pattern } = request;
      // Higher cursors are reserved for the source server of an import.
      checkRange("cursor", cursor, 0, 2 * cursorEnd - 1);
      checkRange("count", count, 0, limits.scanKeysMax);
      const namespace = namespaceName(request.namespace);
      const { waitsForFailover } = backend;
      const query = { namespace, cursor, prefix, pattern, headBytes: 0, waitsForFailover };
      const startedAt = context.clock.now();
      backend.keys.scan({ ...query, count: count || defaultScanCount }, deadline, (response) => {
        const ms = context.clock.now() - startedAt;
        if (reply.client?.isSlow(ms))
          reply.client.logSlow(namespace, ["scan", prefix, pattern], ms);
        if (response instanceof CacheError) reply.fail(response);
        else reply.ok({ keys: response.entries.map(({ key }) => key), cursor: response.cursor });
      });
    },
  );
}

/** Asserts that the reply has the requested kind. */
function asKind<Kind extends DataReply["kind"]>(
  kind: Kind,
  reply: DataReply,
): Extract<DataReply, { kind: Kind }> {
  if (reply.kind === kind) return reply as Extract<DataReply, { kind: Kind }>;
  throw new CacheError("INTERNAL", `unexpected ${reply.kind} response to a ${kind} request`);
}
