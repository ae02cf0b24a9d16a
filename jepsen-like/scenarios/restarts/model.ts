// The clients of the `restarts` scenario, and the plain map of acknowledged writes that every read
// is compared with. Only the operator's actions excuse a miss, and nothing excuses an old value.

import { fromUtf8, utf8 } from "../../../src/base/bytes.js";
import type { Random } from "../../../src/base/random.js";
import type { DataReply, DataRequest } from "../../../src/model/data-request.js";
import { redisRequest, repliesText } from "../../world/sim/redis-requests.js";
import type { Attempt } from "../../world/sim/sim-listener.js";
import { getRequest, setRequest } from "../directed/fixture/parts.js";
import type { Stage } from "../directed/fixture/stage.js";
import type { NamespaceName, RestartPlan } from "./plan.js";

type Entry = {
  readonly namespace: NamespaceName;
  readonly key: string;
  readonly kind: "changing" | "constant" | "list";
  /** The last acknowledged value; undefined after a delete. */
  value: string | undefined;
  /** Writes of unknown outcome, and when they ended. */
  doubtful: { readonly value: string | undefined; readonly at: number }[];
  isBusy: boolean;
};

const keysPerKind = 12;
const timeoutMs = 1500;
/** After this time, no attempt of a request is still on its way. */
const inFlightMsMax = 10_000;
/** Far longer than any run, and than the error of any clock. */
const ttlMs = 14 * 24 * 3_600_000;
const expiringNamespaces: readonly NamespaceName[] = ["sessions", "jobs", "pages"];
const ballastItemBytes = 3000;
/** Pages are most of the data, so that a small disk cuts the checkpoint among them. */
export const pageBytes = 3000;
/** Long enough to be stored in pages. */
const listText = Array.from({ length: 30 }, (_, at) => `${at}`.padStart(120, "0")).join(" ");

export class RestartModel {
  /** The namespaces that may have lost items, according to the operator's actions. */
  readonly excused = new Set<NamespaceName>();
  /** The reads that were compared. */
  checkedReads = 0;
  readonly #stage: Stage;
  readonly #random: Random;
  readonly #entries: Entry[] = [];
  #isStopped = false;

  constructor(stage: Stage, random: Random) {
    this.#stage = stage;
    this.#random = random;
  }

  preload({ namespaces, ballastBytes }: RestartPlan): void {
    for (const namespace of namespaces) {
      const isBallast = namespace === "sessions";
      const count = isBallast ? ballastBytes / ballastItemBytes : 2 * keysPerKind;
      const bytes = isBallast ? ballastItemBytes : namespace === "pages" ? pageBytes : 20;
      for (let at = 0; at < count; at++) this.#add(namespace, "constant", `${at}`.padEnd(bytes));
      for (let at = 0; at < keysPerKind; at++) this.#add(namespace, "changing", "first");
      const lists = namespace === "carts" ? 0 : 3;
      for (let at = 0; at < lists; at++) this.#add(namespace, "list", listText);
    }
  }

  /** Keeps writing, deleting and reading until {@link checkAll}. */
  start(): void {
    const random = this.#random;
    const changing = this.#entries.filter(({ kind }) => kind === "changing");
    const pauseMs = random.pick([100, 300, 2000]);
    const next = (): void => {
      if (this.#isStopped) return;
      const entry = random.pick(random.chance(0.8) ? changing : this.#entries);
      // Without a worker, a write-behind namespace cannot tell that a key is absent.
      const deletes = entry.namespace !== "carts" && random.chance(0.4);
      if (entry.kind !== "changing" || random.chance(0.3)) this.#read(entry);
      else this.#write(entry, deletes ? undefined : this.#stage.value());
      // The writes at risk are those between the seals of a shard's replicas.
      const isStopping = this.#stage.others().some(({ leaving }) => leaving);
      this.#stage.cluster.scheduler.after(random.float() * (isStopping ? 40 : pauseMs), next);
    };
    next();
  }

  /** Stops the clients, and reads every key. */
  checkAll(): void {
    const stage = this.#stage;
    const isIdle = (): boolean => this.#entries.every(({ isBusy }) => !isBusy);
    this.#isStopped = true;
    stage.until("the last requests", isIdle);
    const isReadable = ({ namespace }: Entry) =>
      namespace !== "carts" || !this.excused.has("carts");
    const unread = new Set(this.#entries.filter(isReadable));
    for (let round = 0; round < 10 && unread.size > 0; round++) {
      for (const entry of unread) this.#read(entry, () => unread.delete(entry));
      stage.until("the final reads", isIdle);
      stage.runFor(round * 200);
    }
    const [first] = unread;
    stage.demand(first === undefined, "I22", `${first?.namespace}/${first?.key} cannot be read`);
  }

  #add(namespace: NamespaceName, kind: Entry["kind"], value: string): void {
    const key = `${kind}-${this.#entries.length}`;
    const entry: Entry = { namespace, key, kind, value: undefined, doubtful: [], isBusy: false };
    this.#entries.push(entry);
    this.#write(entry, value);
    this.#stage.until("a write", () => !entry.isBusy);
    this.#stage.assume(entry.value === value, `${namespace}/${key} is stored`);
  }

  #write(entry: Entry, value: string | undefined): void {
    this.#send(entry, writeRequest(entry, value), ({ kind }) => {
      const { now } = this.#stage;
      if (kind === "reply") {
        entry.value = value;
        entry.doubtful = entry.doubtful.filter(({ at }) => at > now - inFlightMsMax);
      } else if (kind !== "unreachable") entry.doubtful.push({ value, at: now });
    });
  }

  #read(entry: Entry, onChecked?: () => void): void {
    const { namespace, key, kind } = entry;
    const request =
      kind === "list"
        ? redisRequest(namespace, [`LRANGE ${key} 0 -1`])
        : getRequest(key, "linearizable", namespace);
    this.#send(entry, request, (attempt) => {
      if (attempt.kind !== "reply") return;
      const found = valueIn(attempt.reply);
      const isWritten = [entry, ...entry.doubtful].some(({ value }) => value === found);
      const isExcused = found === undefined && this.excused.has(namespace);
      const [actual, expected] = [found, entry.value].map((value) => value?.slice(0, 20));
      const text = `${namespace}/${key} is ${actual}, not ${expected}`;
      this.#stage.demand(isWritten || isExcused, "I57", text);
      this.checkedReads++;
      onChecked?.();
    });
  }

  /** Each key has one request at a time, so that its history needs no search. */
  #send(entry: Entry, request: DataRequest, done: (attempt: Attempt) => void): void {
    const nodes = this.#stage.others().filter(({ running }) => running !== undefined);
    if (entry.isBusy || nodes.length === 0) return;
    entry.isBusy = true;
    const { id } = this.#random.pick(nodes);
    this.#stage.cluster.listener.ask(id, { kind: "data", request, epoch: 0 }, timeoutMs, (one) => {
      entry.isBusy = false;
      done(one);
    });
  }
}

function writeRequest({ namespace, key, kind }: Entry, value: string | undefined): DataRequest {
  if (kind === "list") return redisRequest(namespace, [`RPUSH ${key} ${value}`]);
  const ttl = kind === "constant" && expiringNamespaces.includes(namespace) ? ttlMs : "none";
  if (value !== undefined) return setRequest(key, value, { namespace, ttl });
  return { kind: "delete", namespace, key: utf8(key) };
}

function valueIn(reply: DataReply): string | undefined {
  if (reply.kind === "step") return repliesText(reply.result) || undefined;
  return reply.kind === "get" && reply.status === "HIT" ? fromUtf8(reply.value) : undefined;
}
