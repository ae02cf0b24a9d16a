// The connection pool: one gRPC channel per node, and the sockets of its request streams. It
// manages reconnect backoff itself, because grpc-js would retry twice a second indefinitely and all
// clients would reconnect to a restarted node at once.

import { setMaxListeners } from "node:events";
import { isIP } from "node:net";
import { Client, connectivityState, credentials, Metadata } from "@grpc/grpc-js";
import { cacheServiceDefinition } from "../../gen/services.js";
import { CacheError } from "../../model/cache-error.js";
import { type TraceContext, traceparentOf } from "../../model/trace-context.js";
import { DialedStream, type DialOptions } from "../../protocol/stream/dialed-stream.js";
import { directChannelOptions, targetOf } from "../../protocol/stream/dialing.js";
import type { FrameStream } from "../../protocol/stream/frame-stream.js";
import { openCall } from "../../protocol/stream/grpc-stream.js";
import { connectCopying } from "../../protocol/stream/read-buffer.js";
import { userAgent } from "../user-agent.js";
import { abortableScheme, abortOptions } from "./abortable-resolver.js";
import { NodeHealth } from "./node-health.js";
import { type BackoffOptions, backoffDelay } from "./retry-policy.js";
import type { SecureChannels } from "./secure-channel.js";

const dayMs = 24 * 60 * 60 * 1000;
/** How long a failed channel lasts. Calls may still be finishing on an earlier connection of it. */
const failedChannelMs = 60_000;

const channelOptions = {
  ...directChannelOptions,
  "grpc.primary_user_agent": userAgent,
  "grpc.client_idle_timeout_ms": dayMs,
  "grpc.keepalive_time_ms": 2000,
  "grpc.keepalive_timeout_ms": 1500,
  // Oversized items are refused before this, and a batch of large values has no fixed limit.
  "grpc.max_receive_message_length": -1,
  "grpc.max_send_message_length": -1,
  // The client does its own retries, since repeated writes must carry the same identity.
  "grpc.enable_retries": 0,
  "grpc.use_local_subchannel_pool": 1,
} as const;

export type ChannelSettings = {
  /** Whether to use the proxy configured in the environment. */
  readonly proxy: boolean;
  /** Undefined means no TLS. */
  readonly secure?: Pick<SecureChannels, "credentialsFor" | "certificate"> | undefined;
  /** Closes all connections, including pending ones. By default, closing the channel does this. */
  readonly signal?: AbortSignal;
};

/** Whether a channel's client certificate was replaced. The old one may be revoked next. */
const rotations = new WeakMap<Client, () => boolean>();

/** Creates a channel that leaves reconnecting to its pool. */
export function channelTo(address: string, { proxy, secure, signal }: ChannelSettings): Client {
  // The backoff timer retains a closed channel, then dials again. A proxied dial cannot be aborted.
  const backoffMs = proxy ? dayMs : 2 * failedChannelMs;
  const client = new Client(
    targetOf(address, abortableScheme),
    secure?.credentialsFor(address) ?? credentials.createInsecure(),
    {
      ...channelOptions,
      "grpc.initial_reconnect_backoff_ms": backoffMs,
      "grpc.max_reconnect_backoff_ms": backoffMs,
      ...abortOptions(signal),
      ...(proxy ? { "grpc.enable_http_proxy": 1 } : {}),
      ...(secure === undefined ? {} : sniOf(address)),
    },
  );
  const certificate = secure?.certificate();
  if (certificate !== undefined) rotations.set(client, () => secure?.certificate() !== certificate);
  return client;
}

/** Closing a channel that is still connecting would fail the calls that wait for it. */
function isRotated(client: Client): boolean {
  if (!rotations.get(client)?.()) return false;
  return client.getChannel().getConnectivityState(false) !== connectivityState.CONNECTING;
}

/** The TLS server name must not be an IP address. */
function sniOf(address: string): { readonly "grpc.ssl_target_name_override"?: string } {
  const host = address.slice(0, address.lastIndexOf(":")).replace(/^\[|\]$/g, "");
  return isIP(host) === 0 ? {} : { "grpc.ssl_target_name_override": "holdfast" };
}

/** The reconnect backoff when no other node is available. */
const urgentBackoff: BackoffOptions = { initialMs: 200, maxMs: 2000, random: Math.random };

/**
 * Milliseconds after which a pending connection is replaced by a new one. After packet loss, the
 * operating system waits increasingly long between its own retries.
 */
const connectMsMax = 10_000;

/** The timeout for a socket's first response, unless the address has responded before. */
const firstResponseMsMax = 1000;

const never = Number.POSITIVE_INFINITY;

export type ChannelPoolDeps = {
  /** Records lost connections, and decides how long to avoid a node. */
  readonly health: NodeHealth;
  /** The monotonic clock, in milliseconds. */
  readonly now: () => number;
  /** Whether the node is in the cluster. Others are reconnected only when a request needs them. */
  readonly isMember: (address: string) => boolean;
  /**
   * Creates a channel that never reconnects automatically. Its connections close when the signal
   * aborts.
   */
  readonly make: (address: string, signal: AbortSignal) => Client;
  /** Connection options for raw socket streams; undefined if streams use gRPC. */
  readonly socket?: ((address: string) => Pick<DialOptions, "tls" | "authorization">) | undefined;
  /** The current trace context for unary calls, if any. */
  readonly trace?: (() => TraceContext | undefined) | undefined;
};

const defaultParts = (): ChannelPoolDeps => ({
  health: new NodeHealth(),
  now: () => performance.now(),
  isMember: () => true,
  make: (address, signal) => channelTo(address, { proxy: false, signal }),
});

/** A node's channel and its state. */
type Connection = {
  readonly address: string;
  readonly client: Client;
  readonly abort: AbortController;
  /** Consecutive connection failures. */
  failures: number;
  /** The earliest time to reconnect; infinite while the connection is healthy. */
  retryAt: number;
};

type Cancellable = { cancel(): void };

/** The channels of one client, by address. */
export class ChannelPool {
  readonly #connections = new Map<string, Connection>();
  readonly #deps: ChannelPoolDeps;
  /** In-flight calls. Closing a channel does not cancel them. */
  readonly #calls = new Set<Cancellable>();
  /** One per channel, because a signal retains every socket that has used it. */
  readonly #aborts = new Set<AbortController>();
  /** Addresses that have accepted a request stream on a socket. */
  readonly #direct = new Set<string>();
  #closed = false;

  constructor(deps: Partial<ChannelPoolDeps> = {}) {
    this.#deps = { ...defaultParts(), ...deps };
  }

  /**
   * The channel to a node, opened on first use. Calls fail at once while there is no connection.
   * @throws {CacheError} SHUTTING_DOWN when the pool is closed
   */
  channel(address: string): Client {
    this.checkOpen();
    const existing = this.#connections.get(address);
    if (
      existing !== undefined &&
      !isRotated(existing.client) &&
      (existing.retryAt === never || this.#deps.now() < existing.retryAt)
    ) {
      return existing.client;
    }
    return this.#open(address, existing).client;
  }

  /** @throws {CacheError} SHUTTING_DOWN when the pool is closed */
  checkOpen(): void {
    if (this.#closed) throw new CacheError("SHUTTING_DOWN", "this client is closed");
  }

  /**
   * Opens a request stream, on a raw socket unless a proxy is in the way. Any failure to connect
   * also affects the channel, which reports the cause and paces retries.
   * @param channel the fallback if no socket can be used
   * @param verify decides whether a socket may be used
   * @throws {CacheError} SHUTTING_DOWN when the pool is closed
   */
  requestStream(
    address: string,
    channel = (): Client => this.channel(address),
    verify?: DialOptions["verify"],
  ): FrameStream {
    const { path } = cacheServiceDefinition.session;
    const { socket, health, now } = this.#deps;
    const call = (): FrameStream => openCall(channel(), path);
    const state = this.channel(address).getChannel().getConnectivityState(false);
    if (socket === undefined || state === connectivityState.TRANSIENT_FAILURE) return call();
    try {
      return new DialedStream({
        ...socket(address),
        agent: userAgent,
        address,
        path,
        verify,
        connect: connectCopying,
        // A batch of large values has no fixed limit.
        frameBytesMax: never,
        responseMsMax: this.#direct.has(address) ? undefined : firstResponseMsMax,
        fallBack: () => (this.#closed ? undefined : call()),
        onAccepted: () => this.#direct.add(address),
        onLost: () => health.recordUnreachable(address, now()),
      });
    } catch {
      return call();
    }
  }

  /** Closes the channel to a node that has left the cluster. Only a new request opens it again. */
  forget(address: string): void {
    const link = this.#connections.get(address);
    // Removed first, so that closing it does not trigger a reconnect.
    this.#connections.delete(address);
    this.#direct.delete(address);
    link?.client.close();
  }

  /** The headers for a new unary call. */
  get headers(): Metadata {
    const headers = new Metadata();
    const trace = this.#deps.trace?.();
    if (trace !== undefined) headers.set("traceparent", traceparentOf(trace));
    return headers;
  }

  get isClosed(): boolean {
    return this.#closed;
  }

  /** Registers a call, so that `close` can cancel it. */
  trackCall(call: Cancellable): void {
    this.#calls.add(call);
  }

  untrackCall(call: Cancellable): void {
    this.#calls.delete(call);
  }

  /** Closes every channel and ends its connections. Running calls fail. */
  close(): void {
    this.#closed = true;
    for (const call of this.#calls) call.cancel();
    const links = [...this.#connections.values()];
    // Removed first, so that closing them does not trigger reconnects.
    this.#connections.clear();
    for (const { client } of links) client.close();
    for (const abort of this.#aborts) abort.abort();
  }

  #open(address: string, before: Connection | undefined): Connection {
    const abort = new AbortController();
    // Every connection adds a listener.
    setMaxListeners(0, abort.signal);
    const client = this.#deps.make(address, abort.signal);
    this.#aborts.add(abort);
    const link = { address, client, abort, failures: before?.failures ?? 0, retryAt: never };
    this.#connections.set(address, link);
    this.#watch(link);
    before?.client.close();
    return link;
  }

  #watch(link: Connection): void {
    const channel = link.client.getChannel();
    channel.watchConnectivityState(channel.getConnectivityState(false), never, () => {
      if (this.#connections.get(link.address) !== link) return;
      const state = channel.getConnectivityState(false);
      if (state === connectivityState.READY) link.failures = 0;
      else if (state === connectivityState.CONNECTING) this.#limitConnectTime(link);
      else this.#onDisconnected(link, state);
      this.#watch(link);
    });
  }

  #limitConnectTime(link: Connection): void {
    const onTimeout = (): void => {
      if (this.#connections.get(link.address) !== link) return;
      const state = link.client.getChannel().getConnectivityState(false);
      if (state === connectivityState.CONNECTING) this.#onDisconnected(link, state);
    };
    setTimeout(onTimeout, connectMsMax).unref();
  }

  /** Reconnects to a cluster member after the backoff, even if no request needs it. */
  #onDisconnected(link: Connection, state: connectivityState): void {
    const { health, now, isMember } = this.#deps;
    const { address } = link;
    const at = now();
    health.recordUnreachable(address, at);
    if (state !== connectivityState.IDLE) {
      link.retryAt = at + backoffDelay(++link.failures, urgentBackoff);
      setTimeout(() => this.#release(link), failedChannelMs).unref();
    }
    const reconnect = (): void => {
      if (this.#connections.get(address) !== link || !isMember(address)) return;
      const isReusable = link.retryAt === never && !isRotated(link.client);
      const { client } = isReusable ? link : this.#open(address, link);
      client.getChannel().getConnectivityState(true);
    };
    setTimeout(reconnect, health.suspectUntil(address) - at).unref();
  }

  #release(link: Connection): void {
    if (this.#connections.get(link.address) === link) this.forget(link.address);
    this.#aborts.delete(link.abort);
    link.abort.abort();
  }
}
