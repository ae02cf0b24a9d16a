// A simulated client with the SDK's own near cache: it reads a few keys repeatedly, from the near
// cache if possible and otherwise from the cluster, and records every near cache hit.

import { getResponse } from "../../../src/api/grpc/reply-translation.js";
import { fromUtf8, utf8 } from "../../../src/base/bytes.js";
import type { Random } from "../../../src/base/random.js";
import { cache } from "../../../src/gen/messages.js";
import { clusterId, type NodeId } from "../../../src/model/ids.js";
import type { ReadMode } from "../../../src/model/namespace-config.js";
import type { ShardMap } from "../../../src/model/shard-map.js";
import { slotOf } from "../../../src/model/slot.js";
import type { NearConnect } from "../../../src/protocol/near/invalidation-follower.js";
import { NodeHealth } from "../../../src/sdk/call/node-health.js";
import { text } from "../../../src/sdk/codec.js";
import { Router } from "../../../src/sdk/map/router.js";
import { clusterMapOf } from "../../../src/sdk/map/shard-view.js";
import { NearCache, nearTickMs } from "../../../src/sdk/near/near-cache.js";
import { type Freshness, NearReader, nearReplyOf } from "../../../src/sdk/near/near-reader.js";
import type { NearHit } from "../../invariants/near-reads.js";
import { type NearLinkOptions, nearLink } from "./near-link.js";
import type { Attempt } from "./sim-listener.js";

export type SimNearOptions = Omit<NearLinkOptions, "isBlocked"> & {
  readonly id: number;
  readonly hits: NearHit[];
  /** The rate of its clock relative to true time. */
  readonly clockRate: number;
  /** The next key to read; for {@link SimNear.start}. */
  readonly next: (random: Random) => { readonly namespace: string; readonly key: string };
  /** Nodes that it asks for values and maps. Default: all. */
  readonly asked?: readonly NodeId[];
  /** The mode of its reads. Default: linearizable. */
  readonly readMode?: ReadMode;
};

/** How often it asks for the map, and the longest pause between two reads. */
const mapMs = 250;
const thinkMsMax = 60;
/** How long it waits for the cluster. */
const timeoutMs = 800;
/** How often, and for how long at most, the client is paused. */
const pauseChance = 0.002;
const pauseMsMax = 3000;
const { GetResponse } = cache.v1;

/** Gives a client's router a node's map. */
export function learnMap(router: Router, map: ShardMap, now: number, id = clusterId("sim")): void {
  const { mapVersion, shards, nodes } = map;
  const views = shards.map((shard) => ({ ...shard, primaryAddress: "" }));
  const parts = { clusterId: id, mapVersion, shards: views };
  router.updateMap(clusterMapOf({ ...parts, nodes: [...nodes.values()] }), now);
}

export class SimNear {
  readonly #options: SimNearOptions;
  readonly #cache: NearCache;
  readonly #router: Router;
  readonly #readers = new Map<string, NearReader<string>>();
  readonly #contacts: readonly NodeId[];
  /** Whether it gets new maps. */
  receivesMaps = true;
  /** Nodes whose updates are held back. */
  readonly blocked = new Set<NodeId>();
  /** The probes that it has sent, and the messages that it has received. */
  readonly traffic = { probes: 0, received: 0 };
  #heldRequests: (() => void)[] | undefined;
  #isPaused = false;
  #stopped = false;

  constructor(options: SimNearOptions) {
    this.#options = options;
    const { scheduler, clockRate, id, nodes, asked } = options;
    this.#contacts = asked ?? [...nodes.keys()];
    this.#router = new Router([], new NodeHealth(), { region: "local", zone: "none" });
    this.#cache = new NearCache({
      settings: { maxBytes: 1024 ** 2, maxStalenessMs: 1000, namespaces: [] },
      clientId: `near-${id}`,
      router: this.#router,
      connect: this.#observed(
        nearLink({ ...options, isBlocked: (id) => this.#isPaused || this.blocked.has(id) }),
      ),
      now: () => scheduler.now * clockRate,
    });
  }

  /** Begins to follow the shards, and to read. */
  start(): void {
    this.follow();
    this.#think();
  }

  /** Stops reading and following. */
  stop(): void {
    this.#stopped = true;
    this.#cache.close();
  }

  /** Subscribes to the shards without issuing reads. */
  follow(): void {
    this.#requestMap();
    this.#tick();
  }

  /** Probes the primary of a cached key now, by a read that no earlier proof can satisfy. */
  probe(namespace: string, key: string): void {
    this.near(namespace, key, { maxStalenessMs: 0 });
    this.#cache.tick();
  }

  /** Delays its requests on all streams until the returned function is called. */
  holdRequests(): () => void {
    const held: (() => void)[] = [];
    this.#heldRequests = held;
    return () => {
      this.#heldRequests = undefined;
      for (const send of held) send();
    };
  }

  #observed(connect: NearConnect): NearConnect {
    return (address, { message, ended }) => {
      const { send, close } = connect(address, {
        ended,
        message: (response) => {
          this.traffic.received++;
          message(response);
        },
      });
      return {
        close,
        send: (request) => {
          if (request.probe) this.traffic.probes++;
          if (this.#heldRequests === undefined) send(request);
          else this.#heldRequests.push(() => send(request));
        },
      };
    };
  }

  /** Pauses or resumes the process. Incoming messages queue during a pause. */
  setPaused(isPaused: boolean): void {
    this.#isPaused = isPaused;
  }

  /**
   * The near-cached value of a key, if it is fresh enough for the read; the cluster is not
   * contacted.
   */
  near(namespace: string, key: string, fresh: Freshness = {}): string | undefined {
    const { scheduler, hits, facts, id } = this.#options;
    const item = this.#reader(namespace).find(key, fresh);
    if (item === undefined) return undefined;
    facts.nearHits++;
    const { value, version, tags } = item.fields;
    const hit = { value: value as string, version, tags, at: scheduler.now };
    hits.push({ client: id, namespace, key, ...hit });
    return hit.value;
  }

  /**
   * Reads a key, from the cluster if it is not near-cached, and caches the value.
   * @param lateMs an extra delay for the response
   */
  read(namespace: string, key: string, done: () => void = () => undefined, lateMs = 0): void {
    if (this.near(namespace, key) !== undefined) {
      done();
      return;
    }
    const { listener, random, scheduler, readMode } = this.#options;
    const bytes = utf8(key);
    const store = this.#reader(namespace).begin(key, slotOf(bytes));
    const request = { kind: "get", namespace, key: bytes, readMode, near: true } as const;
    const to = random.pick(this.#contacts);
    const onResponse = (attempt: Attempt): void => {
      const reply = attempt.kind === "reply" ? attempt.reply : undefined;
      if (reply?.kind === "get" && reply.status === "HIT") {
        const message = GetResponse.decode(GetResponse.encode(getResponse(reply, "")).finish());
        store?.(nearReplyOf(message), fromUtf8(reply.value), reply.servedBy.node);
      }
      done();
    };
    listener.ask(to, { kind: "data", request, epoch: 0 }, timeoutMs, (attempt) => {
      if (lateMs === 0) onResponse(attempt);
      else scheduler.after(lateMs, () => onResponse(attempt));
    });
  }

  #think(): void {
    const { scheduler, random, next } = this.#options;
    scheduler.after(random.float() * thinkMsMax, () => {
      if (this.#stopped) return;
      if (!this.#isPaused && random.chance(pauseChance)) this.#pause();
      const { namespace, key } = next(random);
      // A resumed process runs its own work before messages from the network.
      const lateMs = random.chance(0.05) ? random.float() * 50 : 0;
      this.read(namespace, key, () => this.#think(), lateMs);
    });
  }

  #pause(): void {
    const { scheduler, random } = this.#options;
    this.#isPaused = true;
    scheduler.after(random.float() * pauseMsMax, () => {
      this.#isPaused = false;
    });
  }

  #tick(): void {
    this.#options.scheduler.after(nearTickMs, () => {
      if (this.#stopped) return;
      if (!this.#isPaused) this.#cache.tick();
      this.#tick();
    });
  }

  #requestMap(): void {
    const { listener, random, scheduler } = this.#options;
    if (this.#stopped) return;
    listener.ask(random.pick(this.#contacts), { kind: "map" }, timeoutMs, (attempt) => {
      if (attempt.kind === "map" && !this.#isPaused && this.receivesMaps) {
        learnMap(this.#router, attempt.map, scheduler.now);
        this.#cache.reconcile();
      }
      scheduler.after(mapMs, () => this.#requestMap());
    });
  }

  #reader(namespace: string): NearReader<string> {
    let reader = this.#readers.get(namespace);
    if (reader === undefined) {
      reader = new NearReader(this.#cache, this.#cache.table.namespace(namespace), text);
      this.#readers.set(namespace, reader);
    }
    return reader;
  }
}
