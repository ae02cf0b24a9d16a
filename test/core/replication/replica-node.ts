// One process with a replica of the shard, on a real store that journals every applied record.
import { digestOf } from "../../../jepsen-like/invariants/store-checks.js";
import { utf8 } from "../../../src/base/bytes.js";
import type { Instant } from "../../../src/base/time.js";
import { createCacheEngine } from "../../../src/core/cache/cache-engine.js";
import { CatchUpPacer } from "../../../src/core/replication/catch-up-pacer.js";
import { cloneMessage } from "../../../src/core/replication/codec.js";
import { Contacts } from "../../../src/core/replication/contacts.js";
import type { LogMemory } from "../../../src/core/replication/log-memory.js";
import type { ReplicationMessage } from "../../../src/core/replication/message.js";
import type { ReplicaReady, Send } from "../../../src/core/replication/ready.js";
import { Replica, type ReplicationSettings } from "../../../src/core/replication/replica.js";
import type { DataRecord } from "../../../src/model/data-record.js";
import type { SetRequest } from "../../../src/model/data-request.js";
import { namespaceId, type Sequence, sequence, shardTime } from "../../../src/model/ids.js";
import { defaultNamespaceConfig } from "../../../src/model/namespace-config.js";
import { ordinalOf } from "../../../src/model/sequence.js";
import { type Member, type Shard, sameMember } from "../../../src/model/shard-map.js";
import type {
  MutationRequest,
  ShardStore,
  TransferredItem,
} from "../../../src/model/shard-store.js";
import { engineOptions, type Journal } from "./journal.js";
import { testShard } from "./world.js";

export const testNamespace = namespaceId(7);

type Drained = {
  ready: ReplicaReady | undefined;
  messages: { to: Member; message: ReplicationMessage }[];
};

const unlimited = Number.MAX_SAFE_INTEGER;

/** A process that holds a replica. */
export class ReplicaNode {
  readonly member: Member;
  readonly engine = createCacheEngine(engineOptions);
  readonly store: ShardStore;
  readonly replica: Replica;
  readonly pacer = new CatchUpPacer({ first: unlimited, max: unlimited, min: unlimited });
  /** The nodes whose links to this one are congested. */
  readonly congested = new Set<string>();
  readonly #journal: Journal;
  readonly #messages: Drained["messages"] = [];

  /** @param logMemory the memory limit of its log */
  constructor(
    member: Member,
    journal: Journal,
    settings: ReplicationSettings,
    logMemory: LogMemory,
  ) {
    this.member = member;
    this.#journal = journal;
    this.store = withJournal(this.engine.open(testShard), journal);
    const { store } = this;
    const send: Send = (to, message) => this.#messages.push({ to, message: cloneMessage(message) });
    this.replica = new Replica({
      shard: testShard,
      self: member,
      store,
      settings,
      logMemory,
      pacer: this.pacer,
      contacts: new Contacts((node) => this.congested.has(node)),
      send,
    });
  }

  /** Gives the replica a new shard record. */
  configure(shard: Shard, now: Instant): void {
    const beginsEpoch =
      sameMember(shard.primary, this.member) && shard.epoch > this.replica.epoch();
    if (beginsEpoch) {
      const missed = !this.#journal.hasBegun(shard.coldEpoch);
      const inherited = missed || shard.beginning === "cold" ? sequence(0) : this.replica.last();
      this.#journal.begin(shard, inherited);
    }
    this.replica.configure(shard, now);
    if (beginsEpoch && ordinalOf(this.replica.last()) !== shard.ordinal) {
      throw new Error("an epoch began without its EPOCH record");
    }
  }

  drain(): Drained | undefined {
    const ready = this.replica.ready();
    const messages = this.#messages.splice(0);
    return ready === undefined && messages.length === 0 ? undefined : { ready, messages };
  }

  /** Logs the config of the namespace that all tests use. */
  configureNamespace(now: Instant, generation = 1): void {
    this.replica.log(
      [
        {
          kind: "config",
          namespace: testNamespace,
          name: "test",
          version: generation,
          generation,
          config: defaultNamespaceConfig,
          shareBytes: 64 * 1024 * 1024,
          shareItems: 0,
        },
      ],
      now,
    );
  }

  /** Evaluates and logs a mutation as the service does. Returns its sequence, or undefined. */
  mutate(request: MutationRequest, now: Instant): Sequence | undefined {
    const context = { now: this.replica.shardTime(now), last: this.replica.last() };
    const evaluation = this.store.evaluate(request, context);
    if (evaluation.kind === "refuse") throw new Error(evaluation.message);
    if (evaluation.kind === "answer") return undefined;
    return this.replica.log(evaluation.records, now);
  }

  set(key: string, value: string, now: Instant, ttl: number | "none" = "none"): Sequence {
    const request = setRequest(key, value, ttl);
    const written = this.mutate(request, now);
    if (written === undefined) throw new Error("the set was not applied");
    return written;
  }

  delete(key: string, now: Instant): Sequence | undefined {
    return this.mutate({ kind: "delete", namespace: "test", key: utf8(key) }, now);
  }

  append(record: DataRecord, now: Instant): Sequence {
    return this.replica.log([record], now);
  }

  copyOf(key: string): TransferredItem | undefined {
    return this.store.copyOf({ namespace: testNamespace, key: utf8(key) });
  }

  valueOf(key: string): string | undefined {
    const item = this.copyOf(key);
    return item === undefined ? undefined : new TextDecoder().decode(item.value);
  }

  digest(): number {
    return digestOf(this.store, shardTime(0));
  }
}

/** A set request in the test namespace. */
export function setRequest(
  key: string,
  value: string,
  ttl: number | "none" = "none",
  tags: readonly string[] = [],
): SetRequest {
  return {
    kind: "set",
    namespace: "test",
    key: utf8(key),
    value: utf8(value),
    ttl,
    ttlJitterPct: undefined,
    tags,
    graceMs: undefined,
    condition: { kind: "none" },
    writeConcern: undefined,
    loadStamp: undefined,
    identity: undefined,
  };
}

/** Wraps the store, so that every record is added to the journal before it is applied. */
function withJournal(store: ShardStore, journal: Journal): ShardStore {
  return new Proxy(store, {
    get(target, property) {
      if (property === "apply") {
        return (...[at, record, time]: Parameters<ShardStore["apply"]>) => {
          journal.record(at, record, time);
          target.apply(at, record, time);
        };
      }
      const value: unknown = Reflect.get(target, property, target);
      return typeof value === "function" ? value.bind(target) : value;
    },
  });
}
