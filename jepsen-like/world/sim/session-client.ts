// A protocol workload's client of the simulated request stream. Like the SDK, it routes by the
// shard map, and repeats a request with its identity after a routing error.

import { fromUtf8, utf8 } from "../../../src/base/bytes.js";
import { cache } from "../../../src/gen/messages.js";
import { errorTable } from "../../../src/model/cache-error.js";
import type { NodeId } from "../../../src/model/ids.js";
import { slotOf } from "../../../src/model/slot.js";
import { errorOfMessage } from "../../../src/sdk/call/call-failure.js";
import type {
  Command,
  Connection,
  ConnectionEvents,
  Reply,
  Target,
} from "../../protocols/ports.js";
import type { SimCluster } from "./sim-cluster.js";
import type { RunningNode } from "./sim-node.js";
import { type SessionOperation, type SessionResult, SimSession } from "./sim-session.js";

const latencyMs = 0.2;
const routingErrors = new Set(["STALE_EPOCH", "WRONG_OWNER"]);

export class SessionClient implements Connection {
  readonly #cluster: SimCluster;
  readonly #target: Target;
  readonly #events: ConnectionEvents;
  readonly #clientId: string;
  readonly #sessions = new Map<RunningNode, SimSession>();
  /** A session does not order concurrent requests, so they run one after another. */
  readonly #queue: Command[] = [];
  #completed = 0;
  #awaitedNode: NodeId | undefined;

  constructor(cluster: SimCluster, target: Target, events: ConnectionEvents) {
    this.#cluster = cluster;
    this.#target = target;
    this.#events = events;
    this.#clientId = `session-${cluster.random.u32()}`;
    for (const node of cluster.nodes.values()) {
      node.onEnd(() => this.#awaitedNode === node.id && this.#break());
    }
  }

  send(commands: readonly Command[]): void {
    if (this.#queue.push(...commands) === commands.length) this.#attempt(true);
  }

  close(): void {
    this.#queue.length = 0;
  }

  /** @param isRouted if false, the seed node forwards the request */
  #attempt(isRouted: boolean): void {
    const { nodes, scheduler } = this.#cluster;
    const [name, key = "", value = ""] = this.#queue[0]?.map(String) ?? [];
    if (name === undefined) return;
    const seed = nodes.get(this.#target.node as NodeId)?.running;
    const map = isRouted ? seed?.driver.map() : undefined;
    const shard = map?.shards[map.slotTable[slotOf(utf8(key))] ?? 0];
    const primary = shard?.primary && nodes.get(shard.primary.node)?.running;
    const node = primary ?? seed;
    if (node === undefined) {
      this.#break();
      return;
    }
    const operation = this.#operationOf(name, key, value, primary ? (shard?.epoch ?? 0) : 0);
    const send = (): void => {
      const session = this.#sessions.get(node) ?? new SimSession(node);
      this.#sessions.set(node, session);
      session.send(operation, (result) => {
        scheduler.after(latencyMs, () => this.#receive(result, isRouted));
      });
    };
    this.#awaitedNode = node.driver.self;
    scheduler.after(latencyMs, () => node.process.run("client", send));
  }

  #operationOf(name: string, key: string, value: string, epoch: number): SessionOperation {
    const item = { namespace: this.#target.namespace, key: utf8(key), epoch };
    if (name !== "SET") return name === "GET" ? { get: item } : { delete: item };
    const [clientId, ackedUpTo] = [this.#clientId, this.#completed];
    return { set: { ...item, value: utf8(value), clientId, requestSeq: ackedUpTo + 1, ackedUpTo } };
  }

  #receive({ error, get }: SessionResult, wasRouted: boolean): void {
    this.#awaitedNode = undefined;
    const failure = error && errorOfMessage(error);
    if (failure && wasRouted && routingErrors.has(failure.code)) {
      this.#attempt(false);
      return;
    }
    if (this.#queue.shift() === undefined) return;
    this.#completed++;
    this.#attempt(true);
    let reply: Reply = get ? null : "OK";
    if (failure) reply = { error: `${errorTable[failure.code].redisPrefix} ${failure.message}` };
    if (get?.status === cache.v1.GetResponse.Status.HIT) reply = fromUtf8(get.value ?? utf8(""));
    this.#events.reply(reply);
  }

  #break(): void {
    this.#awaitedNode = undefined;
    this.close();
    this.#cluster.scheduler.after(latencyMs, () => this.#events.closed());
  }
}
