// Node-to-node messages of the Redis listeners: address discovery, Pub/Sub fan-out, script
// distribution and client listings.

import {
  bytes,
  counter,
  encodedAs,
  enumOf,
  flag,
  list,
  message,
  optional,
  struct,
  text,
  union,
  type ValueOf,
} from "../../base/schema.js";
import { after, distantPast, type Instant, isSameInterval } from "../../base/time.js";
import type { PeerCalls } from "../../driver/peer-calls.js";
import { type Incarnation, type NodeId, nodeName } from "../../model/ids.js";
import type { ShardMap } from "../../model/shard-map.js";
import type { Clock } from "../../ports/clock.js";
import type { Timers } from "../../ports/timers.js";
import { textOf } from "../../redis/types/args.js";
import { queryNodes } from "../../service/admin/query-nodes.js";
import { LostNodes } from "./lost-nodes.js";
import { andThen, type MaybeAsync } from "./maybe-async.js";
import type { ExpiredKey } from "./push/expiry-reports.js";
import type { RemoteSubscribersOptions } from "./push/remote-subscribers.js";
import { countsUpdate, leaseRequest } from "./push/subscriber-updates.js";

/** A message for subscribers. */
export type PubSubMessage = {
  /** The namespace of the database that the message comes from. Only its readers receive it. */
  readonly namespace: string;
  readonly channel: Uint8Array;
  readonly message: Uint8Array;
  readonly isSharded: boolean;
};

/** A user who may not list every connection; see client-visibility.ts. */
export type Viewer = {
  readonly user: string;
  /** The namespaces of the databases that the user may read. */
  readonly namespaces: readonly string[];
};

/** Encoded as an optional value that is always present. */
const namespaceName = encodedAs<string, string | undefined>(optional(text()), {
  to: (name) => name,
  from: (name = "") => name,
});

const requestShape = union({
  /** Requests the receiver's cluster port address. */
  address: struct({}),
  /** Unused kinds keep the codes of the later ones. */
  "unused-1": struct({}),
  /** A script to cache, since clients may call it by its hash. */
  script: struct({ source: bytes }),
  "forget-scripts": struct({}),
  "unused-4": struct({}),
  /** Messages for subscribers that may read their namespace. */
  messages: struct({
    messages: list(
      struct({ namespace: namespaceName, channel: bytes, message: bytes, isSharded: flag }),
    ),
  }),
  /** The sender's subscriber counts. */
  subscribers: countsUpdate,
  /** Keys for the receiver's tracking clients. */
  expired: struct({ keys: list(struct({ namespace: text(), key: bytes })) }),
  /** Requests a lease on the receiver's subscriber table. */
  "table-lease": leaseRequest,
  /** Asks whether the receiver reaches another node's listener. */
  probe: struct({ node: nodeName }),
});
type AnyRequest = ValueOf<typeof requestShape>;
export type PeerRequest = Exclude<AnyRequest, { kind: "probe" }>;
const peerRequest = message(requestShape);
const peerResponse = message(
  struct({
    /** "host:port" of the cluster port; empty means none. */
    address: text(),
    /** The number of subscribers that got the message; 1 for a granted lease or reached node. */
    receivers: counter(),
  }),
);

/** Lists a node's subscriptions, its clients, or their rejections. */
const rowsFields = struct({
  of: enumOf(["channel", "pattern", "shard", "client", "rejection"]),
  /** Empty means all. */
  names: list(bytes),
  /** Restricts the result to the connections that this user may see; absent means all. */
  viewer: optional(struct({ user: text(), namespaces: list(text()) })),
});
const rowsRequest = message(rowsFields);
export type RowsRequest = ReturnType<typeof rowsRequest.decode>;
const rowsResponse = message(list(struct({ name: bytes, count: counter() })));
export type PeerRows = ReturnType<typeof rowsResponse.decode>;

export type PeersOptions = {
  readonly self: NodeId;
  readonly calls: PeerCalls;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly map: () => ShardMap;
  /** This node's cluster port, "host:port"; empty means none. */
  readonly address: () => string;
  /** Whether there is a connection to another node. */
  readonly isConnected: (node: NodeId) => boolean;
  readonly holdsLease: () => boolean;
  /** The Raft leader, if one is known. */
  readonly leader: () => NodeId | undefined;
  /** Executes another node's request, and returns the number of receivers. */
  readonly receive: (request: PeerRequest) => MaybeAsync<number>;
  readonly rows: (request: RowsRequest) => PeerRows;
};

/** The response timeout for other nodes, and the interval between rounds of requests. */
const responseTimeoutMs = 1000;
const retryIntervalMs = 1000;
/** The timeout of a request that nobody awaits. If it passes before sending, nothing is sent. */
const unawaitedMs = 50;
/** How long a client waits for a node's address. Many clients time out after a second. */
const addressWaitMs = 200;
/** The timeout for asking the leader about a lost node. */
const probeTimeoutMs = 500;
/** The interval between checks for lost nodes, unless a client triggers a check. */
const pollMs = 500;

export class Peers {
  readonly #options: PeersOptions;
  /** The cluster ports of other nodes, each with the process that announced it. */
  readonly #addresses = new Map<NodeId, { readonly of: Incarnation; readonly address: string }>();
  readonly #lost: LostNodes;
  /**
   * Connected nodes whose last request timed out. They are not awaited until they respond again,
   * since a powered-off machine would delay every message.
   */
  readonly #timedOut = new Set<NodeId>();
  #requestedAt: Instant = distantPast;
  #checkedAt: Instant = distantPast;
  /** The last map for which all primaries' addresses were known. */
  #lastMap: ShardMap | undefined;

  constructor(options: PeersOptions) {
    this.#options = options;
    const { address, receive, rows, clock, isConnected, holdsLease } = options;
    this.#lost = new LostNodes({
      clock,
      isConnected,
      holdsLease,
      isReachedByLeader: (node) => this.#isReachedByLeader(node),
      ping: (node) => this.#ping(node, addressWaitMs),
    });
    options.calls.serve("door-rows-4", ({ payload, reply }) => {
      reply(rowsResponse.encode(rows(rowsRequest.decode(payload))));
    });
    options.calls.serve("door", ({ payload, reply }) => {
      const requested = peerRequest.decode(payload);
      const result =
        requested.kind === "probe"
          ? this.#ping(requested.node, probeTimeoutMs).then(Number)
          : receive(requested);
      void andThen(result, (receivers) => {
        reply(peerResponse.encode({ address: address(), receivers }));
      });
    });
  }

  /**
   * The cluster port of a node, "host:port"; undefined if it has none, has not announced it yet, or
   * is presumed dead. Requests for its slots are then proxied by this node.
   */
  addressOf(node: NodeId): string | undefined {
    if (node === this.#options.self) return this.#options.address() || undefined;
    return this.#lost.isSuspected(node)
      ? undefined
      : this.#addresses.get(node)?.address || undefined;
  }

  isReachable(node: NodeId): boolean {
    return this.#options.isConnected(node);
  }

  /** The recently disconnected nodes, to which clients are not redirected. */
  suspectedNodes(): NodeId[] {
    return this.#lost.suspected();
  }

  /** See {@link LostNodes.isIsolatedFrom}. */
  isIsolatedFrom(nodes: readonly NodeId[]): Promise<boolean> {
    return this.#lost.isIsolatedFrom(nodes);
  }

  /** Queries nodes that have not announced their address. Call this every tick. */
  tick(now: Instant): void {
    if (!isSameInterval(this.#checkedAt, now, pollMs)) {
      this.#checkedAt = now;
      this.#noticeLosses();
    }
    const map = this.#options.map();
    const isSettled = map === this.#lastMap && this.#timedOut.size === 0;
    if (isSettled || now < this.#requestedAt + retryIntervalMs) return;
    const unknown = [...new Set([...this.#unresolvedNodes(), ...this.#timedOut])];
    if (unknown.length === 0) {
      this.#lastMap = map;
      return;
    }
    this.#requestedAt = now;
    this.#send({ kind: "address" }, unknown).catch(() => undefined);
  }

  /** Resolves once it is known where to send each primary's clients, or after a short timeout. */
  async awaitAddresses(): Promise<void> {
    this.#noticeLosses();
    const addresses = this.#send({ kind: "address" }, this.#unresolvedNodes(), addressWaitMs);
    const { pendingChecks } = this.#lost;
    if (pendingChecks.size > 0) {
      await new Promise<unknown>((resolve) => {
        this.#options.timers.after(addressWaitMs, () => resolve(undefined));
        void Promise.all(pendingChecks).then(resolve);
      });
    }
    await addresses;
  }

  /** Sends messages to the subscribers of other nodes. Resolves with their number. */
  publish(
    messages: readonly PubSubMessage[],
    isRecipient: (node: NodeId) => boolean,
  ): Promise<number> {
    return this.broadcast({ kind: "messages", messages }, this.#otherNodes().filter(isRecipient));
  }

  /** Sends expired keys to some nodes, which may include this one. */
  reportExpired(to: readonly NodeId[], keys: readonly ExpiredKey[]): void {
    const { self, receive, isConnected } = this.#options;
    const request = { kind: "expired", keys } as const;
    if (to.includes(self)) void receive(request);
    void this.#send(
      request,
      to.filter((node) => node !== self && isConnected(node)),
    );
  }

  /** The interface for sending this node's subscriber counts to the others. */
  forSubscriberCounts(): Omit<RemoteSubscribersOptions, "names" | "counts"> {
    const { self, map, calls, clock, timers, isConnected } = this.#options;
    return {
      self,
      map,
      clock,
      timers,
      isConnected,
      onLoss: (listener) => calls.onLoss(listener),
      requestLease: async (from, request) =>
        (await this.#send({ kind: "table-lease", ...request }, [from])) === 1,
      reachable: () => this.#otherNodes().filter(isConnected),
      send: (to, update) =>
        new Promise((resolve) => {
          const payload = peerRequest.encode({ kind: "subscribers", ...update });
          const deadline = after(clock.now(), responseTimeoutMs);
          const request = {
            to,
            method: "door",
            payload,
            deadline,
            decode: peerResponse.decode,
          } as const;
          calls.call(request, ({ kind }) => resolve(kind === "answered"));
        }),
    };
  }

  /** Sends a request to other nodes. Resolves with the number of receivers there. */
  broadcast(body: PeerRequest, others: readonly NodeId[] = this.#otherNodes()): Promise<number> {
    if (this.#timedOut.size === 0) return this.#send(body, others);
    // Send to unresponsive nodes anyway, in case they are only slow.
    void this.#send(
      body,
      others.filter((node) => this.#timedOut.has(node)),
      unawaitedMs,
    );
    return this.#send(
      body,
      others.filter((node) => !this.#timedOut.has(node)),
    );
  }

  /** Collects the rows of all responsive nodes, summed by name. */
  async rows(request: RowsRequest): Promise<PeerRows> {
    const { calls, clock, rows } = this.#options;
    const all = [...rows(request)];
    const others = this.#otherNodes().filter((node) => !this.#timedOut.has(node));
    if (others.length > 0) {
      const requested = {
        method: "door-rows-4",
        payload: rowsRequest.encode(request),
        deadline: after(clock.now(), responseTimeoutMs),
        decode: rowsResponse.decode,
      } as const;
      await new Promise<void>((resolve) => {
        queryNodes(calls, others, requested, {
          onResponse: (_from, remoteRows) => {
            for (const row of remoteRows) all.push(row);
          },
          done: () => resolve(),
        });
      });
    }
    const sums = new Map<string, PeerRows[number]>();
    for (const { name, count } of all) {
      const text = textOf(name);
      sums.set(text, { name, count: count + (sums.get(text)?.count ?? 0) });
    }
    return [...sums.values()];
  }

  #noticeLosses(): void {
    for (const node of this.#addresses.keys()) this.#lost.isSuspected(node);
  }

  /** The leader grants the leases, so a primary that it reaches will keep its shards. */
  async #isReachedByLeader(node: NodeId): Promise<boolean> {
    const { self } = this.#options;
    const leader = this.#options.leader();
    if (leader === undefined || leader === self || leader === node) return false;
    return (await this.#send({ kind: "probe", node }, [leader], probeTimeoutMs)) === 1;
  }

  /** Whether the node responds in time, and its cluster port is open. */
  #ping(to: NodeId, timeoutMs: number): Promise<boolean> {
    const { calls, clock } = this.#options;
    const payload = peerRequest.encode({ kind: "address" });
    const deadline = after(clock.now(), timeoutMs);
    return new Promise((resolve) => {
      calls.call(
        { to, method: "door", payload, deadline, decode: peerResponse.decode },
        (outcome) => resolve(outcome.kind === "answered" && outcome.answer.address !== ""),
      );
    });
  }

  #otherNodes(): NodeId[] {
    const { nodes } = this.#options.map();
    const members = [...nodes.values()].filter(({ state }) => state !== "GONE");
    return members.map(({ id }) => id).filter((id) => id !== this.#options.self);
  }

  /** Primaries whose current incarnation has not announced its address. */
  #unresolvedNodes(): NodeId[] {
    const { nodes, shards } = this.#options.map();
    const primaries = new Set(shards.map(({ primary }) => primary?.node));
    return this.#otherNodes().filter((id) => {
      return primaries.has(id) && this.#addresses.get(id)?.of !== nodes.get(id)?.incarnation;
    });
  }

  #send(body: AnyRequest, nodes: readonly NodeId[], waitMs = responseTimeoutMs): Promise<number> {
    const { calls, clock, map, isConnected } = this.#options;
    if (nodes.length === 0) return Promise.resolve(0);
    const request = {
      method: "door",
      payload: peerRequest.encode(body),
      deadline: after(clock.now(), waitMs),
      decode: peerResponse.decode,
    } as const;
    return new Promise((resolve) => {
      let receivers = 0;
      queryNodes(calls, nodes, request, {
        onResponse: (from, response) => {
          receivers += response.receivers;
          this.#timedOut.delete(from);
          const of = map().nodes.get(from)?.incarnation;
          if (of !== undefined) this.#addresses.set(from, { of, address: response.address });
        },
        done: (unresponsive) => {
          for (const node of waitMs === responseTimeoutMs ? unresponsive : []) {
            if (isConnected(node)) this.#timedOut.add(node);
            else this.#timedOut.delete(node);
          }
          resolve(receivers);
        },
      });
    });
  }
}
