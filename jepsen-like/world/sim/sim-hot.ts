// A simulated client that runs the SDK's hot key offloading. It reads one key repeatedly, and
// accepts values that are up to a second old.

import { getResponse } from "../../../src/api/grpc/reply-translation.js";
import { fromUtf8, utf8 } from "../../../src/base/bytes.js";
import { cache } from "../../../src/gen/messages.js";
import { nodeId } from "../../../src/model/ids.js";
import { slotOf } from "../../../src/model/slot.js";
import { NodeHealth } from "../../../src/sdk/call/node-health.js";
import { text } from "../../../src/sdk/codec.js";
import { Router } from "../../../src/sdk/map/router.js";
import { HotKeys, type HotNamespace, hotTickMs } from "../../../src/sdk/near/hot-keys.js";
import { NearCache } from "../../../src/sdk/near/near-cache.js";
import { NearReader, nearReplyOf } from "../../../src/sdk/near/near-reader.js";
import type { NearHit } from "../../invariants/near-reads.js";
import { type NearLinkOptions, nearLink } from "./near-link.js";
import type { SimRequest } from "./sim-listener.js";
import { learnMap } from "./sim-near.js";

export type SimHotOptions = Omit<NearLinkOptions, "isBlocked"> & {
  readonly id: number;
  /** All of its reads, near-cached or not. None may be more than a second stale. */
  readonly hits: NearHit[];
  readonly namespace: string;
  /** The key that it reads now. */
  readonly key: () => string;
  /** Milliseconds between two reads. */
  readonly everyMs: number;
};

const mapMs = 250;
const timeoutMs = 800;
const maxStalenessMs = 1000;
const { GetResponse, NearReads } = cache.v1;

export class SimHot {
  /** Whether its process is paused: it receives nothing. */
  isPaused = false;
  /** Reads served by the near cache, and by a node. */
  nearReads = 0;
  nodeReads = 0;
  readonly #options: SimHotOptions;
  readonly #router = new Router([], new NodeHealth(), { region: "local", zone: "none" });
  readonly #hot: HotKeys;
  readonly #namespace: HotNamespace;
  #reader: NearReader<string> | undefined;
  #stopped = false;

  constructor(options: SimHotOptions) {
    this.#options = options;
    const { scheduler, random, id, listener, namespace: home } = options;
    const now = (): number => scheduler.now;
    const connect = nearLink({ ...options, isBlocked: () => this.isPaused });
    const settings = { maxBytes: 1024 ** 2, maxStalenessMs, namespaces: [home] };
    const near = { settings, clientId: `hot-${id}`, router: this.#router, connect, now };
    this.#hot = new HotKeys({
      near: undefined,
      open: (_namespace, follows) => new NearCache({ ...near, follows }),
      report: (slot, reads) => {
        const to = this.#nodeAt(this.#router.primaryAddress(this.#router.shardOf(slot)));
        const { namespace, key, reads: count } = NearReads.decode(NearReads.encode(reads).finish());
        const request: SimRequest = {
          kind: "admin",
          ask: ({ services }, _deadline, respond) => {
            services.shards.recordNearReads(namespace, key, count);
            respond({ kind: "flushed" });
          },
        };
        if (to !== undefined) listener.ask(to, request, timeoutMs, () => undefined);
      },
      onHot: () => undefined,
      now,
      random: () => random.float(),
    });
    this.#namespace = this.#hot.namespace(home);
  }

  start(): void {
    this.#requestMap();
    this.#tick();
    this.#readLoop();
  }

  stop(): void {
    this.#stopped = true;
    this.#hot.close();
  }

  /**
   * Reads the key once.
   * @param age how old the response may be; undefined requires the latest value
   */
  read(age: number | undefined, done: (value: string) => void = () => undefined): void {
    const { scheduler, random, listener, hits, namespace, id } = this.#options;
    const name = this.#options.key();
    const at = scheduler.now;
    const fresh = { maxStalenessMs: age };
    const nearValue = this.#near?.findBounded(name, fresh);
    const notify = (value: string, version: number, tags: readonly string[]): void => {
      if (age !== undefined)
        hits.push({ client: id, namespace, key: name, value, version, tags, at });
      done(value);
    };
    if (nearValue !== undefined) {
      this.nearReads++;
      notify(nearValue.fields.value as string, nearValue.fields.version, nearValue.fields.tags);
      return;
    }
    const key = utf8(name);
    const slot = slotOf(key);
    const hotKey = age === undefined ? undefined : this.#namespace.find(name);
    const store = hotKey?.isKept ? this.#near?.begin(name, slot) : undefined;
    const float = (): number => random.float();
    const route =
      hotKey !== undefined && store === undefined
        ? this.#router.pickLessBusy(slot, [], at, () => 0, float)
        : undefined;
    const { address, epoch } = route ?? this.#router.route(slot, [], at);
    const to = this.#nodeAt(address);
    if (to === undefined) return;
    const readMode = age === undefined ? undefined : "bounded";
    const near = store !== undefined;
    const request = { kind: "get", namespace, key, readMode, maxStalenessMs: age, near } as const;
    listener.ask(to, { kind: "data", request, epoch }, timeoutMs, (attempt) => {
      const reply = attempt.kind === "reply" ? attempt.reply : undefined;
      if (reply?.kind !== "get" || reply.status !== "HIT") return;
      this.nodeReads++;
      const { hot, version, servedBy } = reply;
      if (hot !== undefined) {
        const isFromReplica = servedBy.role === "backup";
        this.#namespace.recordHint(name, slot, { hotMs: hot.ms, hot: hot.keep, isFromReplica });
      }
      const message = GetResponse.decode(GetResponse.encode(getResponse(reply, "")).finish());
      const value = fromUtf8(reply.value);
      store?.(nearReplyOf(message), value, servedBy.node);
      notify(value, version, []);
    });
  }

  get #near(): NearReader<string> | undefined {
    const { hotCache } = this.#namespace;
    if (hotCache === undefined) return undefined;
    this.#reader ??= new NearReader(
      hotCache,
      hotCache.table.namespace(this.#namespace.name),
      text,
      {
        hot: this.#namespace,
      },
    );
    return this.#reader;
  }

  #nodeAt(address: string | undefined) {
    return address === undefined || address === ""
      ? undefined
      : nodeId(address.split(":")[0] ?? "");
  }

  #readLoop(): void {
    this.#options.scheduler.after(this.#options.everyMs, () => {
      if (this.#stopped) return;
      if (!this.isPaused) this.read(maxStalenessMs);
      this.#readLoop();
    });
  }

  #tick(): void {
    this.#options.scheduler.after(hotTickMs, () => {
      if (this.#stopped) return;
      if (!this.isPaused) this.#hot.tick();
      this.#tick();
    });
  }

  #requestMap(): void {
    const { listener, random, scheduler, nodes } = this.#options;
    if (this.#stopped) return;
    listener.ask(random.pick([...nodes.keys()]), { kind: "map" }, timeoutMs, (attempt) => {
      if (attempt.kind === "map" && !this.isPaused) {
        learnMap(this.#router, attempt.map, scheduler.now);
        this.#hot.reconcile();
      }
      scheduler.after(mapMs, () => this.#requestMap());
    });
  }
}
