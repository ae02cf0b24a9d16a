// A test fixture of clusters that forward invalidations to each other, with an application that
// loads from a database and invalidates after each commit. No cache hit may return a value whose
// invalidation was confirmed (invariant I49).

import { fromUtf8, utf8 } from "../../../../src/base/bytes.js";
import type { DataRequest, GetReply } from "../../../../src/model/data-request.js";
import { capped, hasCappedTag } from "../../../../src/sdk/failover/capped-values.js";
import { missingForLiveness } from "../../../invariants/liveness.js";
import { type LinkedRegion, LinkedWorld } from "../../../world/sim/link/linked-world.js";
import { SimLinkWorker } from "../../../world/sim/link/sim-link-worker.js";
import { redisRequest } from "../../../world/sim/redis-requests.js";
import type { Attempt } from "../../../world/sim/sim-listener.js";
import { Stage } from "../fixture/stage.js";

type RegionPlan = { readonly nodes?: number; readonly replicas?: number };

type LinkPlan = {
  readonly link?: string;
  readonly bytesMax?: number | undefined;
  /** Runs before the workers first start. */
  readonly prepare?: (links: LinkStage) => void;
  /** Further settings of the linked namespace. */
  readonly more?: Readonly<Record<string, string>>;
};

export type Region = LinkedRegion & { readonly stage: Stage };

/** How the application announces a change. Deletes and sets have no `wait`. */
export type Announcement = {
  readonly by: "delete" | "set" | "patch" | "key" | "tag" | "namespace";
  readonly wait?: "IN_SYNC" | "REGION" | "ALL";
  readonly soft?: boolean;
  readonly local?: boolean | "cdc";
};

/** Gets undefined instead of a value after a miss or an error. */
type OnValue = (value: string | undefined, isCapped?: boolean) => void;
type Load = { readonly load: (give: OnValue) => void; readonly hasFailedOver: boolean };
type Fill = {
  readonly key: string;
  readonly lease: NonNullable<GetReply["lease"]>;
  readonly value: string | undefined;
  readonly isCapped: boolean;
};

const namespace = "linked";
/** The value of an application's set, which is correct until the next change. */
const written = "written";
/** Ends a value that a failed-over client has loaded, or that was built from one. */
const foreign = " from another region";
/** For how long such a value may be old, with a margin for the drift of clocks. */
const foreignMs = 10_500;
const requestMs = 1500;
const settleMsMax = 40_000;

export class LinkStage {
  readonly world: LinkedWorld;
  readonly regions: readonly Region[];
  readonly #stage: Stage;
  readonly #workers = new Map<LinkedRegion, SimLinkWorker>();
  readonly #keys = new Set<string>();
  /** By region and key, the oldest row that a hit may return. */
  readonly #promised = new Map<string, number>();
  /** Changes whose announcement is not yet acknowledged. */
  #unannounced = 0;
  #loads = 0;
  #hasForeignValues = false;

  /** @param plans the first region is the stage's cluster, and has the primary database */
  constructor(
    stage: Stage,
    plans: readonly RegionPlan[],
    { link = "deletes", bytesMax, more, prepare }: LinkPlan = {},
  ) {
    this.#stage = stage;
    const { scheduler, random, knobs } = stage.cluster;
    this.regions = plans.map(({ nodes = 1, replicas = 0 }, at) => {
      const settings = { ...knobs.settings, copies: Math.min(nodes, knobs.settings.copies) };
      const own = { ...knobs, nodes, voters: nodes, shards: Math.min(nodes, 2), settings };
      const its = at === 0 ? stage : new Stage({ seed: random.u32(), knobs: own, scheduler });
      its.cluster.bootAll();
      const servers = Array.from({ length: replicas }, () => ({ replayed: 0, isStalled: false }));
      const { cluster } = its;
      return { name: `r${at}`, stage: its, cluster, replicas: servers, isPartitioned: false };
    });
    this.world = new LinkedWorld([this.region(0), ...this.regions.slice(1)]);
    this.#eventually("healthy clusters", (one) => one.stage.isHealthy());
    for (const region of this.regions) {
      const worker = new SimLinkWorker(this.world, region, bytesMax);
      this.#workers.set(region, worker);
      region.stage.changeSettings({ links: [...worker.targets.keys()].join(",") });
      const config = { link, ttl_max: "1h", max_bytes: "1mb", write_concern: "insync", ...more };
      const isCreated = region.stage.admin(region.stage.leader(), namespace, (admin, ...rest) => {
        admin.createNamespace({ name: namespace, config }, ...rest);
      });
      stage.assume(isCreated, "the namespace can be created");
    }
    prepare?.(this);
    for (const worker of this.#workers.values()) worker.start();
    this.settle();
  }

  region(number: number): Region {
    const region = this.regions[number];
    if (region === undefined) throw new Error(`there is no region ${number}`);
    return region;
  }

  worker(region: LinkedRegion): SimLinkWorker {
    const worker = this.#workers.get(region);
    if (worker === undefined) throw new Error(`${region.name} has no worker`);
    return worker;
  }

  /** Commits a change, and announces it until the region's cluster has acknowledged that. */
  change(at: Region, key: string, how: Announcement, done?: (isComplete: boolean) => void): void {
    const row = this.world.database.commit(key);
    this.#keys.add(key);
    this.#unannounced++;
    this.announce(at, key, how, (isComplete) => {
      const finish = (terms: Announcement): void => {
        this.#promise(at, { key, row }, terms);
        this.#unannounced--;
      };
      // An application need not repeat a wait that timed out. Delivery is then left to the link.
      const retry = { ...how, wait: "IN_SYNC" } as const;
      if (isComplete) finish(how);
      else
        this.world.scheduler.after(50, () => this.invalidate(at, key, retry, () => finish(retry)));
      done?.(isComplete);
    });
  }

  /** Announces a change until the region's cluster has acknowledged that. */
  invalidate(at: Region, key: string, how: Announcement, done: () => void): void {
    this.announce(at, key, how, (isComplete) => {
      if (isComplete) done();
      else this.world.scheduler.after(50, () => this.invalidate(at, key, how, done));
    });
  }

  /** Like {@link change}, but waits and returns whether the first attempt was complete. */
  changed(at: Region, key: string, how: Announcement): boolean {
    return this.#await<boolean>("an invalidation", (done) => this.change(at, key, how, done));
  }

  /**
   * Reads a row through the cache. Calls `done` as {@link getOrLoad} does.
   * @param from the region whose database replicas the client reads
   */
  read(at: Region, key: string, done?: OnValue, from = at): void {
    const { database, random } = this.world;
    this.#keys.add(key);
    const promised = this.#promised.get(`${at.name} ${key}`) ?? 0;
    const hasFailedOver = from !== at;
    this.#hasForeignValues ||= hasFailedOver;
    const onEnd: OnValue = (value, isCapped) => {
      const isExempt = value === undefined || value === written || isForeign(value);
      const text = `${at.name} returns row ${value} of ${key} after a receipt for row ${promised}`;
      this.#stage.demand(isExempt || Number(value) >= promised, "I49", text);
      done?.(value, isCapped);
    };
    const load = (give: OnValue): void => {
      const position = from.replicas.length === 0 ? undefined : random.pick(from.replicas).replayed;
      give(`${database.read(key, position)}${hasFailedOver ? foreign : ""}`);
    };
    this.getOrLoad(at, key, onEnd, { load, hasFailedOver });
  }

  /** Calls `done` with the cached value, or undefined after a load or an error. */
  getOrLoad(at: Region, key: string, done: OnValue, { load, hasFailedOver }: Load): void {
    const terms = { lease: "if-miss", leaseMs: 1000, waitMs: 0, acceptStale: false } as const;
    this.#request(at, { kind: "load", namespace, key: utf8(key), near: true, ...terms }, (end) => {
      const reply = end.kind === "reply" && end.reply.kind === "get" ? end.reply : undefined;
      if (reply?.status === "HIT")
        return done(fromUtf8(reply.value), hasCappedTag(reply.near?.tags ?? []));
      const lease = reply?.lease;
      if (lease === undefined) return done(undefined);
      this.#loads++;
      return load((value, hasCappedInput = false) => {
        const isCapped = hasFailedOver || hasCappedInput;
        this.#fill(at, { key, lease, value, isCapped }, () => done(undefined));
      });
    });
  }

  /** Reads until the region has cached the key. */
  cache(at: Region, key: string): string {
    for (let tries = 0; tries < 100; tries++) {
      const hit = this.#await<string | undefined>("a read", (done) => this.read(at, key, done));
      if (hit !== undefined) return hit;
      if (tries > 0) this.#stage.runFor(50);
    }
    this.#stage.demand(false, "I52", `${at.name} does not cache ${key}`);
    return "";
  }

  /** The status of a read that accepts stale values. */
  statusOf(at: Region, key: string): GetReply["status"] | undefined {
    const terms = { lease: "if-miss", leaseMs: 1, waitMs: 0, acceptStale: true } as const;
    const request = { kind: "load", namespace, key: utf8(key), near: false, ...terms } as const;
    const end = this.#await<Attempt>("a read", (done) => this.#request(at, request, done));
    return end.kind === "reply" && end.reply.kind === "get" ? end.reply.status : undefined;
  }

  /** Stores an item without a database row. It expires only if the namespace has a `ttl_max`. */
  setOther(at: Region, key: string): void {
    const isSet = this.#await<boolean>("a set", (done) =>
      this.announce(at, key, { by: "set" }, done),
    );
    this.#stage.assume(isSet, "an item can be stored");
  }

  /** Renews a TTL. Returns whether the item exists, or undefined if the request failed. */
  renew(at: Region, key: string, ttl: number): boolean | undefined {
    const request = { ...itemOf(key), kind: "touch", ttl } as const;
    const end = this.#await<Attempt>("a touch", (done) => this.#request(at, request, done));
    if (end.kind !== "reply" || end.reply.kind !== "touch") return undefined;
    return end.reply.status === "TOUCHED";
  }

  /** Changes or creates a namespace. */
  configure({ stage }: Region, config: Record<string, string>, name = namespace): void {
    const isDone = stage.admin(stage.leader(), name, (admin, ...rest) => {
      if (name === namespace) admin.setNamespace({ name, config, expectVersion: 0 }, ...rest);
      else admin.createNamespace({ name, config }, ...rest);
    });
    stage.assume(isDone, "the namespace can be configured");
    stage.runFor(300);
  }

  /** Displaces everything from the link log of a key's shard, which is one of 32. */
  overflowLog(key: string, name = namespace): void {
    const long = `{${key}}`.padEnd(65_000, "x");
    for (let count = 0; count < 18; count++) this.deleteOther(this.region(0), long, name);
  }

  /** Deletes a key without a database row. */
  deleteOther(at: Region, key: string, name = namespace): void {
    const request = { kind: "delete", namespace: name, key: utf8(key) } as const;
    this.#await<Attempt>("a delete", (done) => this.#request(at, request, done));
  }

  /** Ends all faults. */
  heal(): void {
    for (const region of this.regions) {
      region.isPartitioned = false;
      for (const replica of region.replicas) replica.isStalled = false;
      this.worker(region).start();
    }
    this.#eventually("whole clusters", (one) => {
      one.cluster.bootAll();
      return one.stage.isHealthy();
    });
  }

  /**
   * Ends all faults. Then every region must converge (I50) and become idle (I52). Only the values
   * of failed-over clients may stay old after the links have delivered, and only for a while.
   */
  finish({ allowsGaps }: { readonly allowsGaps: boolean }): void {
    const stage = this.#stage;
    this.heal();
    const expiredAt = stage.now + foreignMs;
    this.settle();
    if (this.#hasForeignValues) {
      for (const key of this.#keys)
        for (const one of this.regions) this.#checkFinal(one, key, true);
      stage.runFor(Math.max(0, expiredAt - stage.now));
    }
    const before = this.#requests();
    for (const region of this.regions) for (const key of this.#keys) this.#checkFinal(region, key);
    const loads = this.#loads;
    stage.runFor(300);
    for (const region of this.regions) for (const key of this.#keys) this.cache(region, key);
    const isQuiet = this.#loads === loads && this.#requests() === before;
    stage.demand(isQuiet, "I52", "loads or invalidations continue without any change");
    for (const region of this.regions) {
      const { gaps } = this.worker(region);
      stage.demand(allowsGaps || gaps === 0, "I51", `${region.name}'s link had ${gaps} gaps`);
      if (region.stage !== stage) region.cluster.checkAtEnd();
      this.worker(region).stop("graceful");
    }
  }

  #checkFinal(region: Region, key: string, exemptsForeign = false): void {
    const [value, row] = [this.cache(region, key), this.world.database.read(key)];
    if (exemptsForeign && isForeign(value)) return;
    const text = `${region.name} keeps row ${value} of ${key}, which is now ${row}`;
    this.#stage.demand(value === written || Number.parseInt(value, 10) === row, "I50", text);
  }

  /** Waits until all invalidations are delivered, and stay so. */
  settle(): void {
    const isIdle = (region: Region): boolean =>
      this.#unannounced === 0 &&
      this.worker(region).isIdle &&
      region.replicas.every(({ replayed }) => replayed === this.world.database.position);
    for (let round = 0, before = -1; before !== this.#requests(); round++) {
      this.#stage.demand(round < 20, "I52", "the links never become idle");
      this.#eventually("idle links", isIdle, "I52");
      before = this.#requests();
      this.#stage.runFor(round === 0 ? 520 : 250);
      if (!this.regions.every(isIdle)) before = -1;
    }
  }

  #requests(): number {
    return [...this.#workers.values()].reduce((sum, { requests }) => sum + requests, 0);
  }

  #eventually(what: string, holds: (region: Region) => boolean, by: "I22" | "I52" = "I22"): void {
    const stage = this.#stage;
    for (const end = stage.now + settleMsMax; !this.regions.map(holds).every(Boolean); ) {
      if (stage.now >= end) {
        const missing = this.regions.map(({ cluster }) => missingForLiveness(cluster) ?? "whole");
        stage.demand(false, by, `timed out: ${what} (${missing.join("; ")})`);
      }
      stage.runFor(50);
    }
  }

  #await<Result>(what: string, begin: (done: (result: Result) => void) => void): Result {
    const results: Result[] = [];
    begin((result) => results.push(result));
    this.#stage.eventually(`the end of ${what}`, () => results.length > 0);
    return results[0] as Result;
  }

  #request(at: Region, request: DataRequest, done: (end: Attempt) => void): void {
    this.world.send(at, { kind: "data", request, epoch: 0 }, requestMs, done);
  }

  #fill(at: Region, { key, lease, value, isCapped }: Fill, done: () => void): void {
    const { random, scheduler } = this.world;
    const loaded =
      value === undefined
        ? ({ kind: "failed" } as const)
        : ({ kind: "value", value: utf8(value) } as const);
    const item = isCapped ? cappedItemOf(key) : itemOf(key);
    const fill = { ...item, kind: "fill", lease: lease.stamp, loaded } as const;
    const loadMs = random.chance(0.1) ? random.float() * 300 : 1;
    scheduler.after(loadMs, () => this.#request(at, fill, done));
  }

  /** One attempt to announce a change. */
  announce(at: Region, key: string, how: Announcement, done: (isOk: boolean) => void): void {
    const { by, wait = "IN_SYNC", soft = false, local = false } = how;
    const replied = (end: Attempt): void => done(end.kind === "reply");
    if (by === "delete") this.#request(at, { kind: "delete", namespace, key: utf8(key) }, replied);
    else if (by === "set") {
      const plain = { value: utf8(written), condition: { kind: "none" }, tags: [] } as const;
      this.#request(at, { ...itemOf(key), kind: "set", ...plain, loadStamp: undefined }, replied);
    } else if (by === "patch") {
      this.#request(at, redisRequest(namespace, [`SETRANGE ${key} 0 ${written}`]), replied);
    } else {
      const keys = by === "key" ? [utf8(key)] : [];
      const tags = by === "tag" ? itemOf(key).tags : [];
      const what = { namespace, keys, tags, wholeNamespace: by === "namespace" };
      this.world.invalidate(at, { ...what, soft, wait, local }, done);
    }
  }

  #promise(at: Region, { key, row }: { key: string; row: number }, { wait }: Announcement): void {
    const own = wait === "REGION" || at.replicas.length === 0 ? [at] : [];
    for (const { name } of wait === "ALL" ? this.regions : own) {
      const id = `${name} ${key}`;
      this.#promised.set(id, Math.max(row, this.#promised.get(id) ?? 0));
    }
  }
}

function isForeign(value: string): boolean {
  return value.endsWith(foreign);
}

function cappedItemOf(key: string) {
  const item = itemOf(key);
  const { ttlMs, graceMs, tags } = capped({ ttlMs: 0, ...item }, undefined);
  return { ...item, ttl: ttlMs, graceMs, tags };
}

function itemOf(key: string) {
  const unset = { ttlJitterPct: undefined, graceMs: undefined, writeConcern: undefined };
  const tags = [key.endsWith(" page") ? "pages" : `tag-${key.charCodeAt(key.length - 1) % 3}`];
  return {
    namespace,
    key: utf8(key),
    ttl: "default",
    tags,
    identity: undefined,
    ...unset,
  } as const;
}

/** Two regions. The target has cached `key`, which is in the source's shard 0. */
export function pair(stage: Stage, plan: RegionPlan = {}, options: LinkPlan = {}) {
  const links = new LinkStage(stage, [{}, plan], options);
  const [source, target] = [links.region(0), links.region(1)];
  const key = stage.keyIn(0);
  links.cache(target, key);
  return { links, source, target, key, worker: links.worker(source) };
}
