// The production request stream (CacheService.Session) on a simulated node, driven by its bytes.

import { anonymous, openGuard } from "../../../src/api/admission/guard.js";
import { writeConcerns } from "../../../src/api/grpc/request-fields.js";
import { RequestStream } from "../../../src/api/grpc/session/request-stream.js";
import type { Respond } from "../../../src/driver/shard/shard-call.js";
import { cache } from "../../../src/gen/messages.js";
import type { DataReply, DataRequest } from "../../../src/model/data-request.js";
import type { Shard } from "../../../src/model/shard-map.js";
import type { FrameListener } from "../../../src/protocol/stream/frame-stream.js";
import { errorOfMessage } from "../../../src/sdk/call/call-failure.js";
import type { ClientCache } from "../../../src/service/client-cache.js";
import type { ExecuteOptions } from "../../../src/service/request-context.js";
import { shardOf } from "../../../src/service/request-shard.js";
import type { RunningNode } from "./sim-node.js";

const { v1 } = cache;
export type SessionOperation = cache.v1.SessionOperation.$Properties;
export type SessionResult = cache.v1.SessionResult.$Properties;

/** Results arrive the moment they leave the node, so that checkers can compare its state. */
export class SimSession {
  readonly #pending = new Map<number, (result: SessionResult) => void>();
  #listener: FrameListener | undefined;
  #tag = 0;

  constructor(node: RunningNode, service: ClientCache = node.cache) {
    const { driver, clock, services, plain: fastPath } = node;
    const ignore = (): void => undefined;
    const stream = {
      ...{ pause: ignore, resume: ignore, end: ignore },
      listen: (listener: FrameListener) => {
        this.#listener = listener;
      },
      write: (frame: Buffer, onWritten: () => void) => {
        const { results } = v1.SessionResponse.decode(Buffer.from(frame));
        onWritten();
        for (const result of results) {
          this.#pending.get(result.tag ?? 0)?.(result);
          this.#pending.delete(result.tag ?? 0);
        }
      },
    };
    const { self, options } = driver;
    const { connect } = services;
    new RequestStream(stream, anonymous, {
      context: { clock, errors: driver.errors, logger: options.ports.logger, guard: openGuard },
      backend: {
        cache: service,
        invalidations: services.invalidationsFor("grpc"),
        fastPath,
        connect,
        self,
        region: "",
        map: () => driver.map(),
      },
      // Requests take no simulated time.
      share: { isSpent: false, enqueue: ignore },
      defer: (work) => work(),
      onClosed: ignore,
    });
  }

  /** Call it inside the node's process. */
  send(operation: SessionOperation, done: (result: SessionResult) => void): void {
    const tag = ++this.#tag;
    this.#pending.set(tag, done);
    const request = { operations: [{ ...operation, tag }], takesHints: true };
    this.#listener?.frame(Buffer.from(v1.SessionRequest.encode(request).finish()));
  }
}

/**
 * Sends the typed requests of simulated clients through a session where its batch may serve them.
 */
export class SessionRequests implements ClientCache {
  readonly #node: RunningNode;
  readonly #session: SimSession;
  #declined: Respond | undefined;

  constructor(node: RunningNode) {
    this.#node = node;
    this.#session = new SimSession(node, {
      execute: (_request, _options, respond) => {
        this.#declined = respond;
      },
    });
  }

  execute(request: DataRequest, options: ExecuteOptions, respond: Respond): void {
    const node = this.#node;
    const shard = shardOf(node.driver.map(), request);
    const now = node.clock.now();
    // Unary calls go straight to the service, so both ways are tried.
    const isSent = shard?.primary?.node === node.driver.self && Math.floor(now * 1000) % 2 === 0;
    const operation = isSent ? operationOf(request, options.epoch || shard.epoch) : undefined;
    let toStream: Respond | undefined;
    if (operation !== undefined && shard !== undefined) {
      // The deadline may have passed already, and the field is unsigned.
      const deadlineMs = Math.max(1, Math.ceil(options.deadline - now));
      this.#session.send({ ...operation, deadlineMs }, (result) => {
        if (toStream !== undefined) return;
        if (result.error) respond({ ok: false, error: errorOfMessage(result.error) });
        else respond({ ok: true, reply: replyOf(result, node, shard) });
      });
      [toStream, this.#declined] = [this.#declined, undefined];
      if (toStream === undefined) return;
    }
    // The checkers need fields that a session omits, so they get the service's own reply.
    node.cache.execute(request, options, (executed) => {
      toStream?.(executed);
      respond(executed);
    });
  }
}

function operationOf(request: DataRequest, epoch: number): SessionOperation | undefined {
  if (request.kind === "get") {
    const { namespace, key, readMode = "linearizable", near, seen } = request;
    const isPlain = readMode === "linearizable" && !near && seen === undefined;
    return isPlain ? { get: { namespace, key, epoch } } : undefined;
  }
  if (request.kind === "delete") {
    const { kind, namespace, key, identity, ...rare } = request;
    const isPlain = Object.values(rare).every((value) => !value);
    return isPlain ? { delete: { namespace, key, epoch, ...identity } } : undefined;
  }
  if (request.kind !== "set" || request.condition.kind !== "none") return undefined;
  const { namespace, key, value, ttl, ttlJitterPct, graceMs, loadStamp, identity } = request;
  if (graceMs !== undefined || loadStamp !== undefined) return undefined;
  if (ttlJitterPct !== undefined && ttl !== "none") return undefined;
  const expiry = ttl === "default" ? {} : ttl === "none" ? { noTtl: true } : { ttlMs: ttl };
  const writeConcern = writeConcerns.indexOf(request.writeConcern);
  const tags = [...request.tags];
  return { set: { namespace, key, value, tags, writeConcern, epoch, ...expiry, ...identity } };
}

/** A short result has no fence, since it is from the epoch that its request named. */
function replyOf(result: SessionResult, { driver }: RunningNode, shard: Shard): DataReply {
  const { get, set, delete: deleted } = result;
  const version = (get ?? set)?.version ?? deleted?.fence?.sequence ?? 0;
  const { mapVersion } = driver.map();
  const fence = { shard: shard.id, epoch: shard.epoch, mapVersion, sequence: version };
  if (deleted) {
    const { existed, achieved } = deleted;
    return { kind: "delete", existed: existed === true, achieved: achieved ?? 0, fence };
  }
  if (!get) return { kind: "set", status: "STORED", version, achieved: set?.achieved ?? 0, fence };
  return {
    kind: "get",
    status: get.status === v1.GetResponse.Status.HIT ? "HIT" : "MISS",
    value: new Uint8Array(get.value ?? []),
    version,
    ttlMs: get.ttlMs ?? undefined,
    ageMs: get.ageMs ?? 0,
    loadStamp: get.loadStamp ?? 0,
    hot: get.hotMs ? { ms: get.hotMs, keep: get.hot === true } : undefined,
    servedBy: { node: driver.self, role: "primary", lagMs: 0 },
    fence,
  };
}
