// Nested loads under random faults (I56). Pages are built from a list, and the list from two
// products, in two namespaces. Each value names the database rows that it was built from, and has
// their tags. The callers follow the SDK's rules: a primary must confirm every input.

import { fromUtf8, utf8 } from "../../src/base/bytes.js";
import type { Random } from "../../src/base/random.js";
import { demand } from "../../src/drill/checkers/violation.js";
import type {
  DataReply,
  FillRequest,
  GetRequest,
  LoadRequest,
} from "../../src/model/data-request.js";
import { slotOf } from "../../src/model/slot.js";
import { LoaderInputs } from "../../src/sdk/load/loader-inputs.js";
import type { SimCluster } from "../world/sim/sim-cluster.js";
import type { SimRequest } from "../world/sim/sim-listener.js";
import { fillRequest, loadRequest } from "./directed/loads/load-leases.js";

const namespaces = ["nested-a", "nested-b"] as const;
export const nestedNamespaces = namespaces.map((name) => ({
  name,
  config: { write_concern: "async", max_bytes: "16mb", ttl_grace: "1s" },
}));

/** The version of each row, by its tag. */
type Rows = Readonly<Record<string, number>>;
/** A value without inputs is loaded from the row that its key names. */
type Value = { readonly namespace: string; readonly key: string; readonly inputs: Value[] };
/** Gets undefined if there was no fresh value. */
type Done = (rows: Rows | undefined) => void;

const tags = ["lamp", "desk"];
const products = tags.map((key): Value => ({ namespace: namespaces[0], key, inputs: [] }));
const list: Value = { namespace: namespaces[1], key: "list", inputs: products };
const pages = [list, list, ...products].map(
  (input, at): Value => ({ namespace: namespaces[0], key: `page-${at}`, inputs: [input] }),
);
const attemptMs = 1200;

export class NestedLoad {
  readonly #cluster: SimCluster;
  readonly #random: Random;
  readonly #database: Record<string, number> = {};
  /** The newest rows whose invalidations were acknowledged. */
  readonly #acknowledged: Record<string, number> = {};
  #isStopped = false;
  /** A page that only the final check loads, so that it always begins with a miss. */
  readonly #lastPage: Value = {
    namespace: namespaces[0],
    key: "last-page",
    inputs: [list],
  };
  #progress: "unchecked" | "loading" | "uncached" | "cached" = "unchecked";

  constructor(cluster: SimCluster, random: Random) {
    this.#cluster = cluster;
    this.#random = random;
  }

  start(writers: number): void {
    for (let writer = 0; writer < writers; writer++) this.#think();
  }

  stop(): void {
    this.#isStopped = true;
  }

  /** Checks progress after the last invalidation. Poll it until it returns undefined. */
  describeUncached(): string | undefined {
    if (this.#progress === "cached") return undefined;
    if (this.#progress !== "loading") {
      this.#progress = "loading";
      this.#getOrLoad(this.#lastPage, () => {
        this.#send(loadRequest(this.#lastPage, { lease: "none" }), (reply) => {
          this.#progress = reply?.kind === "get" && reply.status === "HIT" ? "cached" : "uncached";
        });
      });
    }
    return "a loaded page is not cached, although nothing is invalidated";
  }

  #think(): void {
    this.#cluster.scheduler.after(this.#random.float() * 2000, () => {
      if (!this.#isStopped) this.#change();
    });
  }

  /** Changes a row. Pages are read during its invalidation, and all of them after it. */
  #change(): void {
    const { scheduler, listener, nodes } = this.#cluster;
    const random = this.#random;
    const tag = random.pick(tags);
    const row = (this.#database[tag] ?? 0) + 1;
    this.#database[tag] = row;
    let isRunning = true;
    const visit = (pauseMs: number): void => {
      if (!isRunning) return;
      this.#getOrLoad(random.pick([list, ...pages]), () => undefined);
      scheduler.after(random.float() * pauseMs, () => visit(pauseMs * 3));
    };
    const targets = { namespace: namespaces[0], namespaces, tags: [tag], wholeNamespace: false };
    const request: SimRequest = { kind: "invalidate", ...targets };
    listener.ask(random.pick([...nodes.keys()]), request, random.pick([400, 4000]), (attempt) => {
      isRunning = false;
      if (attempt.kind === "receipt" && attempt.complete)
        this.#acknowledged[tag] = Math.max(row, this.#acknowledged[tag] ?? 0);
      for (const page of pages)
        scheduler.after(random.float() * 100, () => this.#getOrLoad(page, () => undefined));
      this.#think();
    });
    visit(1);
  }

  #getOrLoad(value: Value, done: Done): void {
    const oldest = { ...this.#acknowledged };
    const terms = { lease: "if-miss-or-stale", leaseMs: 1000, waitMs: 200 } as const;
    this.#send(loadRequest(value, terms), (reply) => {
      if (reply?.kind !== "get") return done(undefined);
      if (reply.status !== "HIT")
        return reply.lease ? this.#load(value, reply.lease.stamp, done) : done(undefined);
      const rows = JSON.parse(fromUtf8(reply.value)) as Rows;
      for (const [tag, row] of Object.entries(rows)) {
        demand(row >= (oldest[tag] ?? 0), "I56", () => {
          return `${value.key} has ${tag} ${row}, although ${oldest[tag]} was acknowledged`;
        });
      }
      done(rows);
    });
  }

  #load(value: Value, lease: number, done: Done): void {
    const { scheduler, facts } = this.#cluster;
    const derived = value.inputs.length > 0;
    const fill: Done = (rows) => {
      const ttl = derived ? "default" : this.#random.pick(["default", 100] as const);
      const base: FillRequest = { ...fillRequest(value, lease), ttl };
      const loaded = { kind: "value", value: utf8(JSON.stringify(rows ?? {})) } as const;
      const request: FillRequest = rows
        ? { ...base, loaded, derived, tags: Object.keys(rows) }
        : { ...base, loaded: { kind: "failed" } };
      scheduler.after(this.#random.pick([0, 0, 5, 150]), () => {
        this.#send(request, (reply) => {
          if (derived && reply?.kind === "fill" && reply.status === "STORED") facts.derivedFills++;
          done(rows);
        });
      });
    };
    if (derived) this.#readAll(value.inputs, {}, fill);
    else fill({ [value.key]: this.#database[value.key] ?? 0 });
  }

  #readAll([first, ...rest]: readonly Value[], read: Rows, done: Done): void {
    if (first === undefined) {
      done(read);
      return;
    }
    const next: Done = (rows) =>
      rows ? this.#readAll(rest, { ...read, ...rows }, done) : done(undefined);
    if (this.#random.chance(0.5)) this.#getOrLoad(first, next);
    else this.#readCopy(first, next);
  }

  /** Reads any replica, as a loader does beyond its time budget, and has the primary check it. */
  #readCopy(value: Value, done: Done): void {
    const item = { namespace: value.namespace, key: utf8(value.key) };
    const read: GetRequest = { kind: "get", ...item, readMode: "any", loader: "takes-stale" };
    this.#send(read, (copy) => {
      if (copy?.kind !== "get" || copy.version === 0) return this.#getOrLoad(value, done);
      const rows = JSON.parse(fromUtf8(copy.value)) as Rows;
      this.#send(loadRequest(value, { lease: "none", acceptStale: true }), (reply) => {
        const inputs = new LoaderInputs();
        if (reply?.kind === "get" && (reply.status === "HIT" || reply.ttlMs === 0))
          inputs.confirm(value.key, reply.version);
        done(inputs.isConfirmed(value.key, copy.version) ? rows : undefined);
      });
    });
  }

  /** Most requests go straight to the primary, so that they can overtake an invalidation. */
  #send(
    request: GetRequest | LoadRequest | FillRequest,
    done: (reply: DataReply | undefined) => void,
  ): void {
    if (this.#isStopped && this.#progress !== "loading") return;
    const { listener, nodes, control } = this.#cluster;
    const slot = slotOf(request.key);
    const shard = control.newest.shards.find(({ slots }) => slots.lo <= slot && slot <= slots.hi);
    const primary =
      request.kind !== "get" && this.#random.chance(0.9) ? shard?.primary?.node : undefined;
    const to = primary ?? this.#random.pick([...nodes.keys()]);
    listener.ask(to, { kind: "data", request, epoch: 0 }, attemptMs, (attempt) => {
      done(attempt.kind === "reply" ? attempt.reply : undefined);
    });
  }
}
