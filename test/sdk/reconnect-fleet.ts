// Thousands of clients in front of simulated nodes on a virtual clock: each has the real routing,
// breakers, retries and channel pool; only the network, the nodes and the timers are simulated.

import { type Client, connectivityState } from "@grpc/grpc-js";
import { MinHeap } from "../../jepsen-like/world/sim/min-heap.js";
import type { Random } from "../../src/base/random.js";
import { IdentitySource } from "../../src/model/identity-source.js";
import { clientId, slot } from "../../src/model/ids.js";
import { slotCount } from "../../src/model/slot.js";
import type { Attempt } from "../../src/sdk/call/attempt.js";
import { disconnectError, unsentError } from "../../src/sdk/call/call-failure.js";
import { ChannelPool } from "../../src/sdk/call/channel-pool.js";
import { NodeHealth } from "../../src/sdk/call/node-health.js";
import type { Operation } from "../../src/sdk/call/operation.js";
import { OperationRun } from "../../src/sdk/call/operation-run.js";
import { alwaysReachable } from "../../src/sdk/call/reachability.js";
import { dataBackoff, RetryBudget } from "../../src/sdk/call/retry-policy.js";
import type { RunParts } from "../../src/sdk/call/run-parts.js";
import { Events } from "../../src/sdk/events.js";
import { Router } from "../../src/sdk/map/router.js";
import type { ClusterMap } from "../../src/sdk/map/shard-view.js";

type Timer = { at: number; order: number; run: (() => void) | undefined; unref(): Timer };

/** Timers that fire in virtual time. */
export class VirtualTime {
  now = 0;
  #order = 0;
  readonly #timers = new MinHeap<Timer>(
    (a, b) => a.at < b.at || (a.at === b.at && a.order < b.order),
  );

  readonly setTimeout = (run: () => void, ms = 0): Timer => {
    const timer = { at: this.now + ms, order: this.#order++, run, unref: () => timer };
    this.#timers.push(timer);
    return timer;
  };

  readonly clearTimeout = (timer: Timer | undefined): void => {
    if (timer !== undefined) timer.run = undefined;
  };

  /** Advances time until `end`. */
  advanceTo(end: number): void {
    for (let next = this.#timers.peek(); next && next.at <= end; next = this.#timers.peek()) {
      this.#timers.pop();
      this.now = next.at;
      next.run?.();
    }
    this.now = end;
  }
}

/** The one-way latency to a node, in milliseconds. */
const latencyMs = 0.5;
const bucketMs = 100;

/** A node, with its connection and request counts per 100 ms. */
export class SimulatedNode {
  readonly address: string;
  readonly connections: number[] = [];
  readonly requests: number[] = [];
  readonly openChannels = new Set<SimulatedChannel>();
  alive = true;
  /** Whether packets to it are silently dropped. */
  partitioned = false;

  constructor(address: string) {
    this.address = address;
  }

  /** Drops every connection. */
  disconnect(): void {
    const lost = [...this.openChannels];
    this.openChannels.clear();
    for (const channel of lost) channel.setState(connectivityState.IDLE);
  }
}

function count(buckets: number[], now: number): void {
  const at = Math.floor(now / bucketMs);
  buckets[at] = (buckets[at] ?? 0) + 1;
}

/** Simulates the parts of a grpc-js channel that pools and streams use. */
export class SimulatedChannel {
  readonly #node: SimulatedNode;
  readonly #time: VirtualTime;
  #state = connectivityState.IDLE;
  #watchers: { readonly state: connectivityState; readonly changed: () => void }[] = [];

  constructor(node: SimulatedNode, time: VirtualTime) {
    this.#node = node;
    this.#time = time;
  }

  getConnectivityState(connects: boolean): connectivityState {
    const state = this.#state;
    if (connects && state === connectivityState.IDLE) {
      this.setState(connectivityState.CONNECTING);
      this.#time.setTimeout(() => {
        if (this.#node.partitioned) return;
        count(this.#node.connections, this.#time.now);
        if (this.#node.alive) this.#node.openChannels.add(this);
        const { READY, TRANSIENT_FAILURE } = connectivityState;
        this.setState(this.#node.alive ? READY : TRANSIENT_FAILURE);
      }, latencyMs);
    }
    return state;
  }

  watchConnectivityState(state: connectivityState, _deadline: number, changed: () => void): void {
    this.#watchers.push({ state, changed });
  }

  setState(state: connectivityState): void {
    this.#state = state;
    const watchers = this.#watchers;
    this.#watchers = [];
    for (const watcher of watchers) {
      if (watcher.state === state) this.#watchers.push(watcher);
      else watcher.changed();
    }
  }
}

/** The parts that all clients share. */
export type World = {
  readonly time: VirtualTime;
  readonly nodes: ReadonlyMap<string, SimulatedNode>;
  readonly random: Random;
  map: ClusterMap;
};

/** One application process that reads something occasionally. */
export class SimulatedClient {
  readonly #world: World;
  readonly #parts: RunParts;
  readonly #pool: ChannelPool;
  /** Reads that failed, and those in progress. */
  failures = 0;
  waiting = 0;

  constructor(world: World, intervalMs: number) {
    const { time, nodes, random } = world;
    const now = (): number => time.now;
    const health = new NodeHealth();
    const make = (address: string): Client => {
      const channel = new SimulatedChannel(nodes.get(address) as SimulatedNode, time);
      const close = (): void => channel.setState(connectivityState.SHUTDOWN);
      return { getChannel: () => channel, close } as unknown as Client;
    };
    this.#world = world;
    this.#pool = new ChannelPool({ health, now, make });
    this.#parts = {
      router: new Router([...nodes.keys()], health, { region: "", zone: "" }),
      streams: { submit: (attempt) => this.#submit(attempt), cancel: () => undefined },
      identities: new IdentitySource(clientId("c")),
      budget: new RetryBudget(),
      reachability: alwaysReachable,
      events: new Events(),
      backoff: dataBackoff,
      settings: { timeoutMs: 5000, tryTimeoutMs: 600, attemptsMax: 100 },
      now,
    };
    const readLoop = (): void => {
      this.#read();
      time.setTimeout(readLoop, intervalMs * (0.5 + random.float()));
    };
    time.setTimeout(readLoop, intervalMs * random.float());
  }

  learn(): void {
    this.#parts.router.updateMap(this.#world.map, this.#world.time.now);
  }

  #read(): void {
    const operation: Operation = {
      kind: "get",
      slot: slot(this.#world.random.between(0, slotCount - 1)),
      requestSeq: 0,
      anyReplica: false,
      write: () => undefined,
      read: () => undefined,
    };
    const done = (): void => void this.waiting--;
    const failed = (): void => {
      this.failures++;
      this.waiting--;
    };
    this.waiting++;
    new OperationRun(this.#parts, operation, {}, done, failed).begin();
  }

  /**
   * Like a request stream: sends once connected, and fails immediately if connecting has failed.
   */
  #submit(attempt: Attempt): void {
    const { time } = this.#world;
    const channel = this.#pool.channel(attempt.address).getChannel();
    const state = channel.getConnectivityState(true);
    if (state === connectivityState.READY) {
      time.setTimeout(() => this.#onArrival(attempt), latencyMs);
    } else if (state === connectivityState.TRANSIENT_FAILURE) {
      const error = unsentError(attempt.address, "no connection");
      time.setTimeout(() => attempt.owner.isDone || attempt.owner.onFailure(attempt, error));
    } else {
      const present = channel.getConnectivityState(false);
      channel.watchConnectivityState(present, Number.POSITIVE_INFINITY, () => {
        if (!attempt.owner.isDone) this.#submit(attempt);
      });
    }
  }

  #onArrival(attempt: Attempt): void {
    const { time, nodes } = this.#world;
    const { address, owner } = attempt;
    const node = nodes.get(address) as SimulatedNode;
    if (owner.isDone) return;
    if (!node.alive) {
      owner.onFailure(attempt, disconnectError(address, "reset"));
      return;
    }
    count(node.requests, time.now);
    this.#serve(attempt);
    time.setTimeout(() => {
      if (owner.isDone) return;
      attempt.overdueAt = Number.POSITIVE_INFINITY;
      owner.onOverdue(attempt);
    }, attempt.overdueAt - time.now);
  }

  /** Serves or forwards a request. It blocks while the shard has no owner. */
  #serve(attempt: Attempt): void {
    const { time, nodes, map } = this.#world;
    const { owner, operation } = attempt;
    const shard = map.shards[map.slotTable[operation.slot] ?? 0];
    const isServed = nodes.get(shard?.primaryAddress ?? "")?.alive;
    time.setTimeout(
      () => {
        if (owner.isDone) return;
        if (isServed) owner.onResponse(attempt, undefined);
        else this.#serve(attempt);
      },
      isServed ? latencyMs : bucketMs,
    );
  }
}
