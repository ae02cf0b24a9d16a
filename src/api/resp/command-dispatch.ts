// Sends a Redis client's commands, as atomic operations (steps), to the primaries of their shards.
// completion.ts then handles their side effects, such as notifications.

import { emptyBytes } from "../../base/bytes.js";
import { after, type Duration } from "../../base/time.js";
import { plainFootprint } from "../../core/cache/footprint.js";
import type { Respond } from "../../driver/shard/shard-call.js";
import type { ShardDriver } from "../../driver/shard/shard-driver.js";
import { assertValid, keyProblem } from "../../model/argument-check.js";
import { CacheError, type ErrorCode, errorTable } from "../../model/cache-error.js";
import type {
  DataReply,
  DataRequest,
  ReplyFence,
  RequestIdentity,
  StepRequest,
} from "../../model/data-request.js";
import type { NodeId, Slot } from "../../model/ids.js";
import { limits } from "../../model/limits.js";
import { isUnevictable, type ReadMode } from "../../model/namespace-config.js";
import type { ShardMap } from "../../model/shard-map.js";
import { slotOf } from "../../model/slot.js";
import type { Clock } from "../../ports/clock.js";
import {
  type ErrorReply,
  encodedBytes,
  errorReply,
  type Reply,
} from "../../protocol/resp/reply.js";
import type { RespVersion } from "../../protocol/resp/reply-writer.js";
import { type CommandInfo, type ItemCommand, keysOf } from "../../redis/commands/command.js";
import { itemCommand } from "../../redis/commands/item-commands.js";
import { LocalCall, type StepCall, type StepResult, type Watched } from "../../redis/steps.js";
import { type Args, crossSlot, integerOf, textOf, withPrefix } from "../../redis/types/args.js";
import type { CacheService } from "../../service/cache-service.js";
import type { ImportGate } from "../../service/import/import-gate.js";
import type { ReadYourWrites } from "../../service/read-your-writes.js";
import {
  type ConnectionQueue,
  type DisconnectSignal,
  type ExecuteOptions,
  redisTimeoutMs,
} from "../../service/request-context.js";
import type { SingleSlotNamespaces } from "../../service/single-slot-namespaces.js";
import type { Completion, SentRequest, Writer } from "./completion.js";
import { readUnusedDatabase, type UnusedDatabaseParts } from "./database/unused-database.js";
import type { Databases } from "./databases.js";
import type { HoldRequests } from "./hold-requests.js";
import { readInChunks } from "./long-reads.js";
import { andThen, type MaybeAsync } from "./maybe-async.js";
import type { NamespaceMeta, NamespaceMetaCache } from "./namespace-meta.js";
import { needsWholeRow, readsThrough, readThrough } from "./origin-reads.js";
import { filtersOwnWrites, type Tracker, type Tracking } from "./push/tracking.js";
import { relayStep } from "./relayed-steps.js";
import { checkChangedKeys } from "./step-limits.js";

/** The client state that data commands need. */
export type DispatchClient = Writer & {
  readonly version: RespVersion;
  readonly namespace: string;
  /** A `cluster` client routes its own requests, and is redirected if it picks the wrong node. */
  readonly kind: "cluster" | "proxy";
  /** Client-side caching state; undefined if the client has not enabled tracking. */
  readonly tracker: Tracker | undefined;
  /** Called with a result's size as soon as it arrives, even before it can be sent. */
  received?(bytes: number): void;
  /** The client's read and write history; undefined if it reads only from primaries. */
  readonly readYourWrites?: ReadYourWrites;
  /** The read mode outside transactions and scripts. Defaults to the namespace's mode. */
  readonly readMode?: ReadMode | undefined;
  /** Whether its current command is part of a transaction. */
  readonly isExecuting?: boolean;
  /** Lets the steps of its transaction use the keys that the transaction holds. */
  readonly hold?: StepRequest["hold"];
  /** Whether the client has enabled replica reads with READONLY. */
  readonly readsReplicas?: boolean;
  readonly isNoTouch?: boolean;
  /**
   * Whether the client accesses the cluster's own items while an import's source is authoritative.
   */
  readonly isImporter?: boolean;
  readonly copiesKeys?: boolean;
  /** The queue of the steps that its current command starts; see script-pipeline.ts. */
  readonly queue?: ConnectionQueue | undefined;
  /** Whether commands that have not started should be dropped. */
  readonly isAborted?: boolean;
};

export type DispatcherOptions = {
  readonly engine: UnusedDatabaseParts["engine"];
  readonly tracking: Pick<Tracking, "beginRequest" | "prepareRead">;
  readonly completion: Completion;
  readonly cache: Pick<CacheService, "execute">;
  readonly databases: Pick<Databases, "create" | "isUnused" | "configOf">;
  readonly slots: SingleSlotNamespaces;
  readonly imports: ImportGate;
  readonly holds: HoldRequests;
  readonly clock: Clock;
  readonly self: NodeId;
  /** Unique across processes. */
  readonly processName: string;
  readonly map: () => ShardMap;
  /** How long a failover currently waits for the lease of a primary. */
  readonly leaseWaitMs: () => Duration;
  readonly meta: NamespaceMetaCache;
  /** Whether this node is the slot's primary, and has served it. */
  readonly leads: (slot: Slot) => boolean;
  /** The cluster port of another node; see {@link Peers.addressOf}. */
  readonly addressOf: (node: NodeId) => string | undefined;
  /** Whether writes wait for a slow backup of this node. */
  readonly isThrottled: () => boolean;
  /** The primary of a slot, if it is on this node. */
  readonly primaryOf: (slot: Slot) => Pick<ShardDriver, "hasBlockedClients"> | undefined;
};

/** One attempt of a blocked client. */
export type BlockingAttempt = {
  readonly waitMs: number;
  readonly waitedMs: number;
  readonly identity: RequestIdentity;
  readonly caller: DisconnectSignal;
};

type RunOptions = Pick<StepOptions, "turn" | "repeats" | "onApplied"> & {
  readonly isTracked?: boolean;
};

export type StepOptions = {
  /** Absent for non-blocking steps. */
  readonly turn?: BlockingAttempt | undefined;
  /** The identity of an earlier attempt, which may have taken effect. */
  readonly repeats?: RequestIdentity | undefined;
  readonly work: StepCall["work"];
  readonly isRead: boolean;
  readonly watched?: readonly Watched[];
  /** Whether the client caches the result; see {@link cachesReads}. */
  readonly isCached?: boolean;
  /** Whether replicas may serve the step, subject to the client's read mode. */
  readonly isForReplicas?: boolean;
  /** Overrides the client's CLIENT NO-TOUCH. */
  readonly isNoTouch?: boolean | undefined;
  /** Whether a saturated link may refuse it. */
  readonly isSheddable?: boolean;
  readonly hold?: StepRequest["hold"];
  /** Overrides the client's queue. */
  readonly queue?: ConnectionQueue | undefined;
  readonly onApplied?: ExecuteOptions["onApplied"];
  readonly defer?: SentRequest["defer"];
};

/** A cluster error, as opposed to a command error that Redis would also return. */
export type Rejection = ErrorReply & { readonly code: ErrorCode };

export type StepResponse =
  | {
      readonly isAborted: boolean;
      readonly replies: readonly Reply[];
      /** Nothing has run, because the script at this position belongs to the slot of this key. */
      readonly misplaced?: { readonly at: number; readonly key: Uint8Array };
    }
  | (ErrorReply & Partial<Rejection>);

type SentStep = SentRequest & {
  readonly client: DispatchClient;
  readonly options: StepOptions;
  readonly call: LocalCall;
};

type Routing = Pick<
  ExecuteOptions,
  "readYourWrites" | "caller" | "queue" | "isRepeated" | "onApplied" | "sender" | "isSheddable"
>;

const noWatches: readonly Watched[] = [];

export class CommandDispatcher {
  readonly options: DispatcherOptions;
  #holdOwners = 0;

  constructor(options: DispatcherOptions) {
    this.options = options;
  }

  newHoldOwner(): string {
    return `${this.options.processName} ${++this.#holdOwners}`;
  }

  /**
   * Returns a MOVED error, or undefined if this node accepts the request.
   * @param isForReplicas whether replicas may serve the request
   */
  checkRedirect(
    { kind, readsReplicas, namespace }: DispatchClient,
    key: Uint8Array,
    isForReplicas = false,
  ): ErrorReply | undefined {
    if (kind === "proxy" || (isForReplicas && readsReplicas === true)) return undefined;
    const { map: present, self, addressOf, slots } = this.options;
    const map = present();
    const owner = map.shards[map.slotTable[slots.slotsOf(namespace)(key)] ?? -1]?.primary?.node;
    if (owner === undefined || owner === self) return undefined;
    // A client is not redirected to another region for a read that a local replica may serve.
    const regionOf = (node: NodeId) => map.nodes.get(node)?.region;
    if (isForReplicas && regionOf(owner) !== regionOf(self)) return undefined;
    // A node without a cluster port is reached through this node.
    const address = addressOf(owner);
    // Report the key's own slot, which the client expects, even in a single-slot namespace.
    return address === undefined ? undefined : errorReply(`MOVED ${slotOf(key)} ${address}`);
  }

  /** Runs one command whose keys are in one slot. */
  run(
    client: DispatchClient,
    command: ItemCommand,
    args: Args,
    { turn, repeats, onApplied, isTracked = cachesReads(client) }: RunOptions = {},
  ): MaybeAsync<Reply> {
    const meta = this.options.meta.of(client.namespace);
    const keys = keysOf(command, args);
    const key = keys[0] ?? emptyBytes;
    if (turn !== undefined && new Set(keys.map(meta.slotOf)).size > 1) return errorReply(crossSlot);
    const isRead = command.writes !== true;
    // Only primaries know the blocked clients.
    const isForReplicas = isRead && client.readMode !== "linearizable" && turn === undefined;
    const isCached = isRead && isTracked;
    const send = (work: StepCall["work"], isNoTouch?: boolean): MaybeAsync<StepResponse> =>
      this.step(client, key, {
        work,
        isRead,
        isCached,
        isForReplicas,
        isNoTouch,
        turn,
        repeats,
        onApplied,
        isSheddable: command.name === "set" && !client.isExecuting,
      });
    if (meta.config.origin === "read_through" && mayNeedOrigin(client, command, meta)) {
      const { readMode = meta.config.readMode } = client;
      const isUse = command.touches ?? client.isNoTouch !== true;
      return (
        this.checkRedirect(client, key, isForReplicas) ??
        readThrough({
          command: command.name,
          version: client.version,
          args,
          keys,
          isUse,
          hasPartialRows: meta.hasPartialRows,
          step: (commands) =>
            andThen(send(commandsOf(commands), !isUse), (sent) =>
              "kind" in sent ? [sent] : sent.replies,
            ),
          load: (one) => this.#load(client, one, readMode),
          // The client would not learn when a value that the cache has not stored expires.
          onUntracked: isCached ? () => client.tracker?.invalidate(keys) : undefined,
        })
      );
    }
    const isChunked = command.isLong === true && !isRelayed(client, meta);
    if (isChunked) return readInChunks(args, send);
    return andThen(send(commandsOf([args])), onlyReply);
  }

  #load(
    client: DispatchClient,
    key: Uint8Array,
    readMode: ReadMode,
  ): MaybeAsync<DataReply | CacheError> {
    const { namespace, readYourWrites } = client;
    const request = { kind: "get", namespace, key, readMode } as const;
    return andThen(this.execute(request, { readYourWrites }), (reply) => {
      if ("fence" in reply && reply.kind === "get") client.received?.(reply.value.length);
      return reply;
    });
  }

  /** Runs a step on the slot of a key. */
  step(client: DispatchClient, key: Uint8Array, options: StepOptions): MaybeAsync<StepResponse> {
    if (isRelayed(client, this.options.meta.of(client.namespace))) {
      return this.#relay(client, key, options);
    }
    const isCutOver =
      client.isImporter && this.options.imports.phaseOf(client.namespace) !== "following";
    // The copied value would overwrite client writes made since the cutover.
    if (isCutOver && !options.isRead) {
      return Promise.resolve(
        errorReply(
          "TRYAGAIN import write rejected: the namespace is not being copied from a source " +
            "server",
        ),
      );
    }
    return this.#stepInCluster(client, key, options);
  }

  /** Relays a step to an import's source server. */
  async #relay(
    client: DispatchClient,
    key: Uint8Array,
    options: StepOptions,
  ): Promise<StepResponse> {
    const { imports, clock, tracking, completion } = this.options;
    const { version, namespace, tracker } = client;
    const { work, isRead, watched = [], isCached, turn, defer } = options;
    const moved = key.length === 0 ? undefined : this.checkRedirect(client, key);
    if (moved !== undefined) return moved;
    const read = isCached ? keysReadBy(work) : [];
    const slots = tracker ? read.map(this.options.slots.slotsOf(namespace)) : [];
    const starting = slots.flatMap((one) => tracking.prepareRead(one) ?? []);
    if (starting.length > 0) await Promise.all(starting);
    const onResponse =
      tracker && isCached ? tracking.beginRequest(tracker, namespace, read) : undefined;
    const written = keysWrittenBy(work);
    const step = { version, namespace, key, work, watched, written, isRead, turn };
    const isOneSlot = this.options.slots.homeOf(namespace) !== undefined;
    const response = await relayStep(imports, { isOneSlot, ...step }, clock.now());
    if (response === undefined || response instanceof CacheError) {
      onResponse?.();
      return response === undefined ? this.#stepInCluster(client, key, options) : errorOf(response);
    }
    // A tracking client is notified of a change once the importer has copied it.
    const seen = read.map((one) => ({
      key: one,
      isRead: true,
      version: 0,
      isNew: false,
      ttlMs: -1,
    }));
    const { isAborted, replies, messages } = response;
    const slot = slotOf(key);
    const sent = { client, namespace, tracker, slot, isRead, written, onResponse, defer };
    const effects = { isChanged: !isRead, seen, events: [], messages };
    const denied = completion.apply(sent, undefined, effects);
    return denied ?? { isAborted, replies: replies.map(encodedReply) };
  }

  #stepInCluster(
    client: DispatchClient,
    key: Uint8Array,
    options: StepOptions,
  ): MaybeAsync<StepResponse> {
    const { namespace, tracker } = client;
    const { work, isRead, isCached = false, defer } = options;
    const meta = this.options.meta.of(namespace);
    // A script without keys may run anywhere.
    const isKeyless = key.length === 0 && work.kind === "script" && work.keys.length === 0;
    const mayRunAnywhere = isKeyless && meta.tag === undefined;
    const moved = mayRunAnywhere
      ? undefined
      : this.checkRedirect(client, key, options.isForReplicas);
    if (moved !== undefined) return moved;
    // An import must repeat whatever its source has accepted.
    const isLimited = !isRead && "commands" in work && client.copiesKeys !== true;
    const tooMany = isLimited ? checkChangedKeys(work.commands) : undefined;
    if (tooMany !== undefined) return errorOf(tooMany);
    const { tracking } = this.options;
    const slot = meta.slotOf(key);
    const starting = tracker && isCached ? tracking.prepareRead(slot) : undefined;
    if (starting !== undefined) return starting.then(() => this.step(client, key, options));
    const isTracked = isCached || (!isRead && tracker !== undefined && filtersOwnWrites(tracker));
    const call = new LocalCall(callOf(client, options, meta, isTracked));
    call.keepsResult = options.turn === undefined && options.repeats === undefined;
    const rejection = checkStepSize(call.length);
    if (rejection !== undefined) return rejection;
    const onResponse =
      tracker && isTracked
        ? tracking.beginRequest(tracker, namespace, isCached ? keysReadBy(work) : undefined)
        : undefined;
    // Keys named by a script or an option are known only once the step has run.
    const written = isTracked || tracker === undefined ? undefined : keysWrittenBy(work);
    const sent = {
      client,
      namespace,
      tracker,
      slot,
      isRead,
      written,
      onResponse,
      defer,
      options,
      call,
    };
    const { readYourWrites } = client;
    const { turn, onApplied, isSheddable, queue = client.queue } = options;
    // Retries, holds and imports depend on checks that a wait for the link would make outdated.
    const sender = client.isImporter || options.hold !== undefined ? undefined : client;
    const response = this.execute(
      requestOf(client, key, options, call),
      options.repeats === undefined
        ? { readYourWrites, caller: turn?.caller, queue, onApplied, sender, isSheddable }
        : { readYourWrites, isRepeated: true },
    );
    return andThen(response, (result) => this.#receive(sent, result));
  }

  #receive(sent: SentStep, response: DataReply | CacheError): MaybeAsync<StepResponse> {
    if (response instanceof CacheError || response.kind !== "step") {
      sent.onResponse?.();
      if (response instanceof CacheError) return errorOf(response);
      return errorReply("ERR unexpected response from the shard");
    }
    const result = sent.call.resultOf(response.result);
    for (const { length } of result.replies) sent.client.received?.(length);
    const mayPush = sent.tracker !== undefined || result.messages.length + result.events.length > 0;
    if (!mayPush) return this.#complete(sent, response.fence, result);
    // Push messages must follow the reply, whose queue position must be reserved first.
    return Promise.resolve().then(() => this.#complete(sent, response.fence, result));
  }

  #complete(sent: SentStep, fence: ReplyFence, result: StepResult): MaybeAsync<StepResponse> {
    const { work, isRead, watched = noWatches, isCached = false } = sent.options;
    const { isAborted, replies, elsewhere } = result;
    if (elsewhere !== undefined) {
      sent.onResponse?.();
      if (work.kind !== "script") {
        return {
          isAborted,
          replies: [],
          misplaced: { at: replies.length, key: elsewhere.slice() },
        };
      }
      // The script declared no keys, so its first command determined its slot.
      const placed = { ...work, home: elsewhere };
      return this.step(sent.client, elsewhere, { work: placed, isRead, watched, isCached });
    }
    const denied = this.options.completion.apply(sent, fence, result);
    return denied ?? { isAborted, replies: replies.map(encodedReply) };
  }

  /**
   * Most Redis clients do not retry errors, so their requests wait out a failover here. With a long
   * lease, an error serves the user of a cache better, but would make a job queue fail a job.
   */
  #ownerWaitMs(namespace: string): Duration {
    const { leaseWaitMs, databases } = this.options;
    const failoverMs = Math.min(limits.ownerWaitLeases * leaseWaitMs(), limits.longDeadlineMs);
    if (failoverMs <= limits.longOwnerWaitMs) return limits.longOwnerWaitMs;
    return isUnevictable(databases.configOf(namespace)) ? failoverMs : limits.longOwnerWaitMs;
  }

  /** Sends a request to the shard that owns its key. */
  execute(request: DataRequest, routing: Routing = {}): MaybeAsync<DataReply | CacheError> {
    const { cache, clock } = this.options;
    const now = clock.now();
    const ownerWaitMs = this.#ownerWaitMs(request.namespace);
    // A primary starts a long operation within any extended timeout, so extend it fully.
    const timeoutMsMin = ownerWaitMs > limits.longOwnerWaitMs ? limits.longDeadlineMs : 0;
    const options = {
      deadline: after(now, Math.max(redisTimeoutMs(request), timeoutMsMin)),
      linkDeadline: after(now, limits.longDeadlineMs),
      mayForward: true,
      epoch: 0,
      ownerWaitMs,
      mayTakeLong: true,
      readYourWrites: routing.readYourWrites,
      caller: routing.caller,
      queue: routing.queue,
      isRepeated: routing.isRepeated,
      onApplied: routing.onApplied,
      sender: routing.sender,
      isSheddable: routing.isSheddable,
    };
    let response: DataReply | CacheError | undefined;
    let resolveLater: ((late: DataReply | CacheError) => void) | undefined;
    const respond: Respond = (executed) => {
      response = executed.ok ? executed.reply : executed.error;
      resolveLater?.(response);
    };
    cache.execute(request, options, (executed) => {
      const { databases } = this.options;
      const isUnknown = !executed.ok && executed.error.code === "UNKNOWN_NAMESPACE";
      if (!isUnknown || !databases.isUnused(request.namespace)) respond(executed);
      else if (request.kind === "get" || (request.kind === "step" && request.isRead)) {
        readUnusedDatabase(request, this.options, respond);
      } else {
        void databases.create(request.namespace).then((exists) => {
          if (exists) cache.execute(request, options, respond);
          else respond(executed);
        });
      }
    });
    if (response !== undefined) return response;
    return new Promise((resolve) => {
      resolveLater = resolve;
    });
  }

  /**
   * Checks the keys and strings of a command before the first of several steps runs.
   * @throws {CacheError} when a primary would reject one of them
   */
  checkArguments(namespace: string, command: CommandInfo, args: Args): void {
    const { slots, meta } = this.options;
    const { isRelayed: isAtSource, config } = meta.of(namespace);
    if (isAtSource) return;
    for (const key of keysOf(command, args))
      assertValid(keyProblem(slots.storedKey(namespace, key)));
    if (
      command.writes !== true ||
      (command.group !== "string" && command.name !== "holdfast.set")
    ) {
      return;
    }
    const { maxItemBytes } = config;
    let keys: Set<Uint8Array> | undefined;
    const isValue = (arg: Uint8Array): boolean => {
      keys ??= new Set(keysOf(command, args));
      return !keys.has(arg);
    };
    const long = args.find(
      (arg) =>
        (arg.length > limits.valueBytesMax ||
          (maxItemBytes > 0 && plainFootprint(arg.length) > maxItemBytes)) &&
        isValue(arg),
    );
    if (long === undefined) return;
    const max = maxItemBytes > 0 ? `max_item_bytes, ${maxItemBytes}` : limits.valueBytesMax;
    const text = `an item with an argument of ${long.length} bytes exceeds ${max} bytes`;
    throw new CacheError("ITEM_TOO_LARGE", text);
  }
}

/** A read in a weaker mode loads no miss, but it does complete a partial row. */
function mayNeedOrigin(
  client: DispatchClient,
  { name }: ItemCommand,
  meta: NamespaceMeta,
): boolean {
  if (client.isExecuting || !readsThrough(name)) return false;
  return client.readMode === "linearizable" || (meta.hasPartialRows && needsWholeRow(name));
}

function isRelayed({ isImporter }: DispatchClient, meta: NamespaceMeta): boolean {
  return isImporter !== true && meta.isRelayed;
}

function encodedReply(bytes: Uint8Array): Reply {
  return { kind: "encoded", bytes };
}

function callOf(
  client: DispatchClient,
  { work, isRead, watched = noWatches, isNoTouch = client.isNoTouch }: StepOptions,
  meta: NamespaceMeta,
  isTracked: boolean,
): StepCall {
  return {
    version: client.version,
    watched,
    isKept: isTracked,
    work,
    tag: meta.tag,
    elementsMax: meta.config.maxStepElements,
    isAnnounced: !isRead && meta.emitsEvents(),
    longMs: meta.longScriptMs,
    isNoTouch: isNoTouch === true,
  };
}

function requestOf(
  client: DispatchClient,
  key: Uint8Array,
  { isRead, turn, repeats, isForReplicas, hold = client.hold }: StepOptions,
  call: LocalCall,
): StepRequest {
  return {
    kind: "step",
    namespace: client.namespace,
    key,
    call,
    isRead,
    // Losing an imported value in a failover would restore its previous value.
    writeConcern: client.isImporter ? "insync" : undefined,
    // Reads can be retried without an identity.
    identity: isRead ? undefined : (repeats ?? turn?.identity),
    readMode: isForReplicas === true ? client.readMode : "linearizable",
    waitMs: turn?.waitMs ?? 0,
    waitedMs: turn?.waitedMs ?? 0,
    hold,
    // Copying a key is no change, and must not remove it from other regions and their sources.
    local: client.copiesKeys ? true : undefined,
  };
}

/** Whether the client caches what its current command reads. */
export function cachesReads({ tracker }: DispatchClient): boolean {
  return tracker?.cachesReads === true;
}

/** The reply of a step that has one command or script. */
export function onlyReply(response: StepResponse): Reply {
  return "kind" in response ? response : (response.replies[0] ?? null);
}

/** Returns an error if a step of this size exceeds the limit. */
export function checkStepSize(bytes: number): Rejection | undefined {
  if (bytes <= limits.longStepBytesMax) return undefined;
  const text = `the request exceeds the limit of ${limits.longStepBytesMax} bytes for one slot`;
  return errorOf(new CacheError("ITEM_TOO_LARGE", text));
}

/** The keys that the work may read. */
function keysReadBy(work: StepCall["work"]): readonly Uint8Array[] {
  return keysOfWork(work, false);
}

/** The keys that the work may have changed. */
function keysWrittenBy(work: StepCall["work"]): readonly Uint8Array[] {
  return keysOfWork(work, true);
}

/** The keys of the work's scripts, plus those of either its write or its read commands. */
function keysOfWork(work: StepCall["work"], writes: boolean): readonly Uint8Array[] {
  if (work.kind === "script") return work.keys;
  if ("keys" in work || work.kind === "copies") return [];
  const commands = work.kind === "part" ? [work.command] : work.commands;
  return commands.flatMap((args) => {
    const name = textOf(args[0] ?? emptyBytes).toLowerCase();
    if (name.startsWith("evalsha")) return args.slice(3, 3 + integerOf(args[2]));
    const command = itemCommand(args[0]);
    const matches = command !== undefined && (command.writes === true) === writes;
    return matches ? keysOf(command, args) : [];
  });
}

/** Decodes an encoded string reply. Returns an empty string for other replies. */
export function encodedText(reply: Reply): string {
  return Buffer.from(encodedBytes(reply)).toString("latin1").split("\r\n")[1] ?? "";
}

export function commandsOf(commands: readonly Args[]): StepCall["work"] {
  return { kind: "commands", commands };
}

/** Translates a cache error to the Redis error text. */
export function errorOf({ code, message }: CacheError): Rejection {
  return { code, ...errorReply(withPrefix(message, errorTable[code].redisPrefix)) };
}
