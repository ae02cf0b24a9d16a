// InvalidationService.Subscribe: streams invalidation events to near caches and other subscribers.
// A shard's events are encoded once for all subscribers and concatenated into messages, which
// protobuf allows.

import type { ServerDuplexStream, UntypedServiceImplementation } from "@grpc/grpc-js";
import { getOrCreate } from "../../base/maps.js";
import { cache } from "../../gen/messages.js";
import { invalidationServiceDefinition } from "../../gen/services.js";
import type { AllowedNamespaces, ItemAction } from "../../model/access.js";
import { epoch, sequence, shardId } from "../../model/ids.js";
import { limits } from "../../model/limits.js";
import { followedOf } from "../../model/links.js";
import { registeredJobsMax } from "../../model/worker-jobs.js";
import type {
  EventRun,
  InvalidationEvent,
  NamespaceFilter,
  ShardUpdate,
} from "../../service/invalidation/shard-updates.js";
import {
  isNearCache,
  type Notification,
  type ReadPosition,
  type Subscriber,
} from "../../service/invalidation/subscription.js";
import type {
  SubscriptionHandle,
  Subscriptions,
} from "../../service/invalidation/subscriptions.js";
import type { Caller } from "../admission/guard.js";
import { errorStatus } from "./error-status.js";
import { callerOf } from "./guarded.js";
import { jobName } from "./job-reports.js";
import { checkRange, namespaceName, requestError } from "./request-fields.js";
import type { CallContext } from "./unary.js";

type Call = ServerDuplexStream<Buffer, Buffer>;

const { ShardNews, SubscribeRequest, SubscribeResponse } = cache.v1;
/** A link worker's error message is truncated to this length. */
const errorLengthMax = 500;
/** Bounds the namespace names that a node retains from one link report. */
const rejectedTextMax = 16_384;
const identity = (bytes: Buffer): Buffer => bytes;
const path = "/cache.v1.InvalidationService/Subscribe";

/** InvalidationService with a Subscribe whose messages are bytes. */
export const invalidationServiceWithFrames = {
  ...invalidationServiceDefinition,
  subscribe: {
    ...invalidationServiceDefinition.subscribe,
    requestSerialize: identity,
    requestDeserialize: identity,
    responseSerialize: identity,
    responseDeserialize: identity,
  },
};

export class SubscribeStreams {
  readonly #context: CallContext;
  readonly #subscriptions: Pick<Subscriptions, "open">;
  /** The function that ends each stream's subscription. */
  readonly #calls = new Map<Call, () => void>();

  constructor(context: CallContext, subscriptions: Pick<Subscriptions, "open">) {
    this.#context = context;
    this.#subscriptions = subscriptions;
  }

  readonly accept: UntypedServiceImplementation[string] = (call: Call): void => {
    const { guard } = this.#context;
    const caller = callerOf(call);
    let subscription: SubscriptionHandle | undefined;
    let action: ItemAction = "follow";
    let view: AllowedNamespaces | undefined;
    const onClose = (): void => {
      this.#calls.delete(call);
      subscription?.close();
    };
    this.#calls.set(call, onClose);
    call.on("cancelled", onClose);
    call.on("close", onClose);
    call.on("error", onClose);
    call.on("drain", () => subscription?.drained());
    const fail = (error: unknown): void => {
      onClose();
      call.emit("error", errorStatus(this.#context.errors.report(error, path)));
    };
    /**
     * A subscriber receives only what it may currently follow. If its roles change, it must
     * resubscribe.
     */
    const send = (notification: Notification): boolean => {
      try {
        if (guard.view(caller, action) === view)
          return call.write(encodeNotification(notification));
        onClose();
        call.end();
      } catch (error) {
        fail(error);
      }
      return false;
    };
    call.on("data", (frame: Buffer) => {
      try {
        const request = decodeRequest(frame);
        if (subscription === undefined) {
          // The SDK's near cache serves values for as long as it is subscribed.
          action = request.onDemand ? "read" : "follow";
          view = guard.view(caller, action);
          const subscriber = this.#authorize(caller, request, action);
          subscription = this.#subscriptions.open({ send, ...subscriber });
        }
        applyRequest(subscription, request);
      } catch (error) {
        fail(error);
      }
    });
  };

  /** @throws {CacheError} PERMISSION_DENIED when the caller may not subscribe */
  #authorize(
    caller: Caller,
    request: cache.v1.SubscribeRequest,
    action: ItemAction,
  ): Omit<Subscriber, "send"> {
    const { guard } = this.#context;
    const { namespaces, ...subscriber } = subscriberOf(request);
    const refusals = Array.from(namespaces ?? [], (one) => guard.checkAccess(caller, action, one));
    const refusal = refusals.find((one) => one !== undefined);
    // An on-demand near cache keeps its other namespaces when it loses the role on one.
    const acceptsPart = subscriber.isOnDemand && isNearCache(subscriber);
    if (refusal !== undefined && !(acceptsPart && refusals.includes(undefined))) throw refusal;
    // A link reads every linked namespace, and its reports complete other callers' receipts.
    const denied = subscriber.link && guard.checkAccess(caller, "invalidate", undefined);
    if (denied) throw denied;
    const readable = guard.view(caller, action);
    const isPartial = namespaces === undefined || refusal !== undefined;
    const user = readable && isPartial ? { name: caller.name ?? "", readable } : undefined;
    const isPurger = subscriber.neverLapses && subscriber.ignoresKeys;
    const names = new Set(request.purges.slice(0, registeredJobsMax.purge).map(jobName));
    const purges = isPurger ? { user: caller.name, names } : undefined;
    return { ...subscriber, user, purges, namespaces: intersection(readable, namespaces) };
  }

  /** Closes all streams. Their clients resume on other nodes. */
  closeAll(): void {
    for (const [call, unsubscribe] of this.#calls) {
      unsubscribe();
      call.end();
    }
  }
}

function intersection(one: NamespaceFilter, other: NamespaceFilter): NamespaceFilter {
  if (one === undefined || other === undefined) return one ?? other;
  return { has: (namespace) => one.has(namespace) && other.has(namespace) };
}

/** @throws {CacheError} INVALID_ARGUMENT when the frame does not decode */
function decodeRequest(frame: Buffer): cache.v1.SubscribeRequest {
  try {
    return SubscribeRequest.decode(frame);
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    throw requestError(`malformed request: ${reason}`);
  }
}

/** @throws {CacheError} INVALID_ARGUMENT when a field is out of range */
function subscriberOf(request: cache.v1.SubscribeRequest) {
  const { clientId, namespaces, unawaited, neverLapses, ignoresKeys } = request;
  if (clientId.length > limits.clientIdMax) {
    const text = `client_id has ${clientId.length} characters`;
    throw requestError(`${text}; at most ${limits.clientIdMax} are allowed`);
  }
  const { link: name, linkClusterId: clusterId, linkFromStart: isFromStart } = request;
  return {
    name: clientId,
    link: name === "" ? undefined : { name, clusterId, isFromStart },
    neverLapses,
    ignoresKeys,
    isOnDemand: request.onDemand,
    namespaces: namespaces.length === 0 ? undefined : new Set(namespaces.map(namespaceName)),
    unawaited: new Set(unawaited.map(namespaceName)),
  };
}

/** @throws {CacheError} INVALID_ARGUMENT when a position is out of range */
function applyRequest(subscription: SubscriptionHandle, request: cache.v1.SubscribeRequest): void {
  const { positions, following, probe, reached, report } = request;
  subscription.addNamespaces(request.addNamespaces.map(namespaceName));
  if (positions.length > 0) {
    const backlogMax = request.maxBacklog || undefined;
    const starts = positions.map((one) => ({ backlogMax, ...positionOf(one) }));
    subscription.follow(starts, following);
  }
  if (reached !== 0) subscription.reached(reached);
  if (report) {
    const message = new cache.v1.LinkReport(report);
    const { delivered, rejected, sparingGaps, lagMs, pending, error } = message;
    const positions = delivered.map((one) => positionOf(new cache.v1.ShardPosition(one)));
    // A truncated list would confirm too much, so an oversized one confirms nothing.
    const fits = rejected.join().length <= rejectedTextMax;
    const progress = fits ? { delivered: positions, rejected } : { delivered: [], rejected: [] };
    subscription.report({
      sparingGaps,
      skippedFlushes: message.skippedFlushes,
      followed: followedOf(message.followed),
      lagMs,
      pending,
      error: error.slice(0, errorLengthMax),
      ...progress,
    });
  }
  if (probe !== 0) subscription.probe(probe);
}

function positionOf(position: cache.v1.ShardPosition): ReadPosition {
  return {
    shard: shardId(checkRange("shard", position.shard, 0, limits.shardsMax - 1)),
    epoch: epoch(position.epoch),
    sequence: sequence(position.sequence),
  };
}

/** The same update usually goes to many subscribers, and the same run into many updates. */
const encoded = new WeakMap<ShardUpdate | EventRun, Uint8Array>();
/** The protobuf tag of `SubscribeResponse.shards`: field 1, length-delimited. */
const shardsTag = (1 << 3) | 2;

function encodeOnce<T extends ShardUpdate | EventRun>(
  value: T,
  encode: (value: T) => Uint8Array,
): Uint8Array {
  return getOrCreate(encoded, value, () => encode(value));
}

function encodeNotification({ shards, answers, mark, following }: Notification): Buffer {
  const parts = shards.map((update) => encodeOnce(update, encodeUpdate));
  // Fields with default values take no bytes.
  if (answers !== 0 || mark !== 0 || following !== 0) {
    parts.push(SubscribeResponse.encode({ answers, mark, following }).finish());
  }
  return Buffer.concat(parts);
}

function encodeUpdate(update: ShardUpdate): Uint8Array {
  const { shard, epoch: shardEpoch, sequence: at, gap, slots = null, ended } = update;
  const header = ShardNews.encode({ shard, epoch: shardEpoch, sequence: at, gap, ended, slots });
  const runs = update.runs?.map((run) => encodeOnce(run, encodeRun)) ?? [encodeRun(update.events)];
  const news = Buffer.concat([header.finish(), ...runs]);
  return SubscribeResponse.encode({}).uint32(shardsTag).bytes(news).finish();
}

function encodeRun(run: EventRun): Uint8Array {
  return ShardNews.encode({ events: run.map(eventMessage) }).finish();
}

function eventMessage(event: InvalidationEvent): cache.v1.ShardNews.Event.$Shape {
  const { sequence: at } = event;
  if (event.kind === "lost") return { target: "lostAfter", lostAfter: event.after, sequence: at };
  const { namespace, soft = false, gap = false, cause = "" } = event;
  switch (event.kind) {
    case "key":
      return { namespace, target: "key", key: event.key, sequence: at, soft, cause };
    case "tag":
      return { namespace, target: "tag", tag: event.tag, sequence: at, soft, cause };
    case "namespace":
      return {
        namespace,
        target: "wholeNamespace",
        wholeNamespace: true,
        sequence: at,
        soft,
        gap,
        cause,
      };
  }
}
