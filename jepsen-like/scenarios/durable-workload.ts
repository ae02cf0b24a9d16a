// Clients of a durable namespace, and the checks that recovery preserves their writes (invariants
// I44, I45). Each client appends numbers to its own list in transactions that also overwrite one of
// its keys, and that read everything back.

import { fromUtf8, utf8 } from "../../src/base/bytes.js";
import type { Random } from "../../src/base/random.js";
import { demand } from "../../src/drill/checkers/violation.js";
import { clientId } from "../../src/model/ids.js";
import { namespaceTagOf } from "../../src/model/one-slot.js";
import type { JournalMode } from "../../src/model/settings.js";
import { slotOf } from "../../src/model/slot.js";
import { redisRequest, repliesText } from "../world/sim/redis-requests.js";
import type { SimCluster } from "../world/sim/sim-cluster.js";

export type DurablePlan = {
  readonly clients: number;
  readonly journal: JournalMode;
  readonly recoveryTimeoutMs: number;
  readonly oneSlot: boolean;
  readonly onLoss: "restore" | "empty";
};

const name = "jobs";

export function durableNamespace({ oneSlot, onLoss }: Pick<DurablePlan, "oneSlot" | "onLoss">) {
  const config = { eviction: "none", write_concern: "insync", max_bytes: "16mb", durable: "true" };
  const more = { trusted_outage: "none", one_slot: `${oneSlot}`, on_loss: onLoss };
  return { name, config: { ...config, ...more } };
}

/** Large enough for the list to be paged, and small enough for the reply to be replayed. */
const listLength = 20;
const elementLength = 120;
const keyCount = 8;
const attemptMs = 1500;
/** How long a client retries a request. */
const giveUpMs = 8000;

type Client = {
  readonly id: number;
  sent: number;
  /** The list at the last reply, and the log index before that request. */
  list: readonly number[];
  index: number;
  /** Numbers with an indeterminate outcome since then. */
  readonly doubtful: Set<number>;
  /** Whether its last request got a reply. */
  isCurrent: boolean;
};

export class DurableLoad {
  readonly #cluster: SimCluster;
  readonly #random: Random;
  readonly #clients: Client[] = [];
  #busy = 0;
  #isStopped = false;

  constructor(cluster: SimCluster, random: Random) {
    this.#cluster = cluster;
    this.#random = random;
  }

  start(clients: number, thinkMsMax: number): void {
    for (let id = 1; id <= clients; id++) {
      const client = {
        id,
        sent: 0,
        list: [],
        index: 0,
        doubtful: new Set<number>(),
        isCurrent: false,
      };
      this.#clients.push(client);
      const next = (): void => {
        this.#cluster.scheduler.after(this.#random.float() * thinkMsMax, () => {
          if (!this.#isStopped) this.#begin(client, next);
        });
      };
      next();
    }
  }

  stop(): void {
    this.#isStopped = true;
  }

  busy(): string | undefined {
    return this.#busy === 0 ? undefined : `${this.#busy} durable requests`;
  }

  /** Sends one more request from every client. */
  sendAll(): void {
    for (const client of this.#clients) this.#begin(client, () => undefined);
  }

  /** Call after {@link sendAll}. @param hadHazard whether anything happened that may lose writes */
  check(hadHazard: boolean): void {
    for (const { id, isCurrent } of this.#clients) {
      demand(isCurrent, "I22", () => `the last request of durable client ${id} has no reply`);
    }
    const loss = this.#cluster.control.newest.losses.find(isLossy);
    demand(hadHazard || loss === undefined, "I45", () => {
      return `shard ${loss?.shard} lost durable writes at ${loss?.toEpoch} without a cause`;
    });
  }

  #begin(client: Client, done: () => void): void {
    const { listener, nodes, scheduler, control } = this.#cluster;
    const number = ++client.sent;
    const tag = this.#prefixOf(client);
    const keys = Array.from({ length: keyCount }, (_, at) => `${tag}${at}`);
    const lines = [
      `RPUSH ${tag}list ${`${number}`.padStart(elementLength, "0")}`,
      `LTRIM ${tag}list -${listLength} -1`,
      `SET ${tag}${number % keyCount} ${number}`,
      `MGET ${keys.join(" ")}`,
      `LRANGE ${tag}list 0 -1`,
    ];
    const identity = { clientId: clientId(tag), requestSeq: number, ackedUpTo: number - 1 };
    const request = {
      kind: "data",
      request: redisRequest(name, lines, { identity }),
      epoch: 0,
    } as const;
    const [index, until] = [control.newest.appliedIndex, this.#cluster.now + giveUpMs];
    const attempt = (): void => {
      listener.ask(this.#random.pick([...nodes.keys()]), request, attemptMs, (answer) => {
        const reply = answer.kind === "reply" ? answer.reply : undefined;
        client.isCurrent = reply?.kind === "step";
        if (reply?.kind === "step") this.#check(client, repliesText(reply.result), index);
        else if (this.#cluster.now > until) client.doubtful.add(number);
        else {
          scheduler.after(10 + this.#random.float() * 300, attempt);
          return;
        }
        this.#busy--;
        done();
      });
    };
    this.#busy++;
    attempt();
  }

  #check(client: Client, reply: string, index: number): void {
    const args = reply.split(" ").slice(3);
    const values = args.slice(0, keyCount).map((arg) => (arg === "-" ? 0 : Number(arg)));
    const list = args.slice(keyCount).map(Number);
    const reported = (): string =>
      `client ${client.id} had ${client.list}, and got ${values}; ${list}`;
    const isFull = list.length === listLength;
    const isConsistent = values.every((value, key) => {
      const last = list.findLast((number) => number % keyCount === key);
      return last === undefined ? value === 0 || (isFull && !list.includes(value)) : value === last;
    });
    // An abandoned request may still arrive after later ones.
    const isOwn = list.includes(client.sent) && new Set(list).size === list.length;
    demand(isConsistent && isOwn, "I46", () => `a state that never existed: ${reported()}`);
    const added = list.filter((number) => number === client.sent || client.doubtful.has(number));
    const expected = [...client.list, ...added].slice(-listLength);
    const isKept = `${expected}` === `${list}` || this.#mayHaveLost(client);
    demand(isKept, "I44", () => `an unrecorded loss: ${reported()}`);
    for (const number of added) client.doubtful.delete(number);
    client.list = list;
    client.index = index;
  }

  /** With `one_slot`, the Redis listener would add the namespace's tag. */
  #prefixOf({ id }: Client): string {
    const namespace = this.#cluster.control.newest.namespaces.get(name);
    return `${namespace?.config.oneSlot ? fromUtf8(namespaceTagOf(namespace.id)) : ""}{job${id}}`;
  }

  #mayHaveLost(client: Client): boolean {
    const slot = slotOf(utf8(this.#prefixOf(client)));
    return this.#cluster.observedLosses().some(({ toEpoch, slots, ...loss }) => {
      const isHit = slots !== undefined && slots.lo <= slot && slot <= slots.hi;
      return isHit && toEpoch > client.index && isLossy(loss);
    });
  }
}

function isLossy(loss: object): boolean {
  return "durable" in loss && (loss.durable === "lossy" || loss.durable === "lost");
}

/** Whether these faults may lose acknowledged writes of a durable namespace. */
export function isHazardous(plan: DurablePlan, faults: readonly string[]): boolean {
  if (plan.journal === "off" || plan.recoveryTimeoutMs !== 0) return true;
  const losesFiles = /replace|copy-machine|empty|wipe|remove|region|rot-|failing-|journal-mode/;
  return faults.some(
    (name) => losesFiles.test(name) || (/power/.test(name) && plan.journal !== "synced"),
  );
}
