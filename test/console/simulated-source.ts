// A synthetic cluster of any size for the console. The data is generated; the listener, stream and
// page are real.

import { rangesOf } from "../../src/api/console/event-text.js";
import type { ConsoleSource } from "../../src/api/console/source.js";
import type {
  Action,
  EventView,
  NamespaceView,
  NodeView,
  ShardView,
  TrafficRow,
  Views,
} from "../../src/api/console/view.js";
import type { CacheError } from "../../src/model/cache-error.js";
import type { MemoryReport } from "../../src/model/statistics/memory-report.js";

const slotMs = 20_000;
const slots = 16_384;
const gib = 2 ** 30;

const requestRates: Readonly<Record<string, number>> = {
  sessions: 5200,
  products: 2900,
  prices: 1400,
  "feature-flags": 260,
  default: 12,
};

export class SimulatedSource implements ConsoleSource {
  /** It has no items or clients; keys.test.ts uses real nodes. */
  readonly keys = {
    search: () => Promise.resolve({ keys: [], cursor: "" }),
    item: () => Promise.reject(new Error("no items")),
  };
  readonly clients = () =>
    Promise.resolve({ clientCount: 0, clients: [], slow: [], rejections: [], silentNodes: [] });
  readonly self = "n1";
  readonly release = "0.1.0";
  readonly actions: Action[] = [];
  readonly nodeViews: NodeView[];
  readonly shards: ShardView[];
  problems: readonly string[] = [];
  #listeners = new Set<() => void>();
  /** The error that actions fail with, if any. */
  refusal: CacheError | undefined;

  constructor(nodes: number, shards: number) {
    const regions = nodes > 12 ? ["eu-west", "us-east", "asia"] : [""];
    this.nodeViews = Array.from({ length: nodes }, (_, at) => ({
      id: `n${at + 1}`,
      region: regions[at % regions.length] ?? "",
      zone: nodes > 12 ? (["a", "b", "c"][Math.floor(at / 3) % 3] ?? "") : "",
      state: "ACTIVE",
      answers: true,
      leads: at === 1,
      url: "",
      memoryBytes: (nodes > 12 ? 8 : 1) * gib,
      usedBytes: (nodes > 12 ? 8 : 1) * gib * (0.42 + 0.25 * Math.abs(Math.sin(at * 7))),
    }));
    this.shards = Array.from({ length: shards }, (_, id) => ({
      id,
      lo: Math.floor((id * slots) / shards),
      hi: Math.floor(((id + 1) * slots) / shards) - 1,
      primary: `n${((id * 7) % nodes) + 1}`,
      copies: [`n${((id * 7 + 1 + (id % 2)) % nodes) + 1}`],
      joining: [],
      serves: true,
    }));
  }

  get watchers(): number {
    return this.#listeners.size;
  }

  nodes(): [] {
    return [];
  }

  watch(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Notifies all open pages of a change. */
  changed(): void {
    for (const listener of this.#listeners) listener();
  }

  act(action: Action, _viewer: unknown, respond: (error: CacheError | undefined) => void): void {
    this.actions.push(action);
    respond(this.refusal);
  }

  memory(_request: unknown, respond: (report: MemoryReport) => void): void {
    const group = { items: 9000, bytes: gib, unreadBytes: gib / 4, unobservedBytes: 0 };
    const live = { ...group, lastingBytes: 0 };
    const key = Buffer.from(`<img src=x>:${"long".repeat(40)}`);
    const contents = {
      ...{ sampledItems: 5000, live, deadBytes: 0, tags: [] },
      ages: [{ belowMs: 60_000, ...live }],
      prefixes: [{ pattern: Buffer.from("user:*:cart"), ...live }],
      largest: [{ key, keyLength: key.length, bytes: 2 ** 20, ageMs: 5, ttlMs: 0, unread: true }],
    };
    const curve = [0.5, 1, 1.5, 2, 4].map((scale) => {
      return { maxBytes: scale * gib, hitRatio: 1 - 0.2 / scale, missesPerSecond: 200 / scale };
    });
    const sizes = { maxBytes: gib, items: 9000, bytes: gib, observedMs: 1e6, sampledReads: 1e5 };
    const move = { from: "prices", to: "sessions", bytes: 200 * 2 ** 20 };
    respond({
      namespaces: Object.keys(requestRates).map((namespace) => ({
        namespace,
        contents,
        curve,
        ...sizes,
      })),
      advice: [{ ...move, missesPerSecond: 100, missesPerSecondAfter: 97 }],
      nodes: [],
      silentNodes: [],
    });
  }

  views(): Partial<Views> & { readonly revision: number } {
    const { nodeViews: nodes, shards, problems } = this;
    return {
      revision: 1,
      cluster: { name: "c", isWell: problems.length === 0, problems, copies: 2, version: 2, nodes },
      shards,
      traffic: this.#traffic(),
      namespaces: Object.keys(requestRates).map(namespaceView),
      operations: [
        {
          id: 7,
          title: "Emptying n3",
          step: "moving",
          progress: 14 / 21,
          detail: "14 of 21 shards moved",
        },
      ],
      events: this.#events(),
      losses: [
        {
          shards: "Shard 12",
          time: Date.now() - 1_900_000,
          lost: 3,
          text: "3 writes that n3 had not replicated were lost.",
        },
      ],
      hotKeys: [
        hotKey("sessions", "user:4711:cart", 0.61),
        hotKey("products", "bestseller/2026/winter", 0.23),
        hotKey("prices", "fx:EUR-USD", 0.12),
      ],
    };
  }

  #traffic(): Views["traffic"] {
    const now = Date.now();
    const present = Math.floor(now / slotMs);
    const scale = this.nodeViews.length / 3;
    const rowOf = (name: string, rate: number, at: number): TrafficRow => {
      const wave =
        1 + 0.22 * Math.sin(at / 14) + 0.09 * Math.sin(at * 1.7) + 0.05 * Math.sin(at * 5.3);
      const isSlow = at > present - 96 && at < present - 92;
      const elapsed = at === present ? (now % slotMs) / slotMs : 1;
      const requests = Math.round(rate * scale * 20 * wave * elapsed * (isSlow ? 0.55 : 1));
      const hits = Math.round(requests * (0.93 + 0.03 * Math.sin(at / 23) - (isSlow ? 0.2 : 0)));
      const [p50, p99] = [0.041 + 0.004 * wave, (isSlow ? 9 : 0.42) + 0.12 * wave];
      const bytes = rate * 48_000 * scale * (1 + 0.1 * Math.sin(at / 40));
      return [name, requests, isSlow ? 4 : 0, p50, p99, hits, requests - hits, rate * 90, bytes];
    };
    return {
      slotMs,
      present,
      passedMs: now % slotMs,
      slots: Array.from({ length: 180 }, (_, back) => {
        const at = present - 179 + back;
        const rows = Object.entries(requestRates).map(([name, rate]) => rowOf(name, rate, at));
        return { at, rows: [rowOf("", 9772, at), ...rows] };
      }),
    };
  }

  #events(): EventView[] {
    const [now, minute] = [Date.now(), 60_000];
    const led = this.shards.filter(({ primary }) => primary === "n3").map(({ id }) => id);
    const shards = `${led.length} shards (${rangesOf(led)})`;
    const event = (ago: number, kind: EventView["kind"], text: string, by = ""): EventView => ({
      index: Math.round(10_000 - ago),
      time: now - ago * minute,
      kind,
      text,
      by,
    });
    return [
      event(
        1500,
        "cluster",
        `The cluster was bootstrapped with ${this.shards.length} shards, 2 copies.`,
      ),
      event(1490, "policy", "Namespace sessions was created.", "ada"),
      event(
        32,
        "failure",
        "n3 was fenced: it has been silent for 1.2 s. Its shards fail over to other nodes.",
      ),
      event(32, "failure", `${shards} failed over from n3 to n1: it has been silent for 1.2 s.`),
      event(31, "cluster", "n3 rejoined the cluster."),
      event(
        30,
        "failure",
        "Shard 12 lost writes on n3: 3 unreplicated records of epoch 88 were lost.",
      ),
      event(26, "move", `n1 handed ${shards} over to n3, without loss.`),
      event(9, "policy", "Settings of sessions changed.", "ada"),
      event(2, "cluster", "n3 is draining: requested in the console.", "ada"),
    ];
  }
}

function namespaceView(name: string): NamespaceView {
  const config = { eviction: "adaptive", max_bytes: "512mb", write_concern: "async" };
  return {
    name,
    version: 5,
    maxBytes: gib / 2,
    config,
    mayChange: true,
    mayRead: true,
    mayWrite: true,
  };
}

function hotKey(namespace: string, key: string, weight: number) {
  const [reads, nearReads, writes] = [weight * 91_000, weight * 210_000, weight * 40];
  return {
    namespace,
    key,
    shard: 12,
    node: "n1",
    weight,
    reads,
    nearReads,
    writes,
    isKeptNear: true,
    isHot: true,
  };
}
