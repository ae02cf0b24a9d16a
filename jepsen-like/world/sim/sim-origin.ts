// A simulated change data capture worker: the real worker's state machines, between a simulated
// database and the nodes. It may crash at any moment.

import { utf8 } from "../../../src/base/bytes.js";
import type { Random } from "../../../src/base/random.js";
import { type Batch, ChangeFeed } from "../../../src/core/changes/change-feed.js";
import type { LogPosition } from "../../../src/core/changes/log-position.js";
import { historyPrefix, nextSlotStep, slotName } from "../../../src/core/changes/slot-start.js";
import {
  mayDiscardWal,
  mayHandOver,
  nextWatchStep,
  type Visibility,
  visibility,
  type WatchState,
} from "../../../src/core/changes/table-watch.js";
import { Targets } from "../../../src/core/changes/targets.js";
import type { NodeId } from "../../../src/model/ids.js";
import type { Scheduler } from "./scheduler.js";
import type { SimDatabase } from "./sim-database.js";
import type { SimListener, SimRequest } from "./sim-listener.js";

export type SimOriginOptions = {
  readonly scheduler: Scheduler;
  readonly random: Random;
  readonly listener: SimListener;
  readonly nodes: readonly NodeId[];
  readonly database: SimDatabase;
  readonly namespace: string;
  /** Whether loaders read from the database's replica, and from another one that never lags. */
  readonly hasReplica?: boolean;
  /** Whether its slot may outlive it; default: yes. */
  readonly mayBeKept?: boolean;
};

const attemptMs = 800;
const pauseMs = 10;
/** More than any script puts into the cache. */
const itemsMax = 100;

export class SimOrigin {
  readonly #options: SimOriginOptions;
  #feed: ChangeFeed | undefined;
  #slot: string | undefined;
  /** The schema snapshot for decoding the log, and the commits that must be visible after it. */
  #catalogue = "";
  #barrier = { next: 0n, end: 0n };
  #facts: WatchState | undefined;
  #isFollowing = false;
  #readPosition: LogPosition = 0n;
  #followed: LogPosition = 0n;
  /** The connection generation. Events of earlier connections are ignored. */
  #connection = 0;

  constructor(options: SimOriginOptions) {
    this.#options = options;
    this.connect();
  }

  /** Whether it follows the log, and nothing is outdated that the log does not report. */
  get isFollowing(): boolean {
    return this.#isFollowing;
  }

  /** Whether it has finished everything in the log, and knows the table. */
  get isDone(): boolean {
    const { end, catalogue } = this.#options.database;
    return this.#isFollowing && this.#feed?.confirmed === end && this.#catalogue === catalogue;
  }

  /** Connects to the database, for the first time or again. */
  connect(): void {
    this.disconnect();
    this.#begin(undefined);
  }

  /** Shuts down gracefully, and hands the WAL position to the next worker. */
  shutDown(): void {
    const { slots } = this.#options.database;
    const isTemporary = this.#slot === undefined;
    if (this.#feed !== undefined && this.#facts !== undefined && isTemporary) {
      if (mayHandOver(this.#facts)) slots.set(this.#nameFor(this.#catalogue), this.#feed.confirmed);
    }
    this.disconnect();
  }

  /** Simulates a broken connection, or a crash if `connect` is never called again. */
  disconnect(): void {
    this.#followed = this.#feed?.readPosition ?? this.#followed;
    this.#connection++;
    this.#feed = undefined;
    this.#slot = undefined;
    this.#isFollowing = false;
  }

  /** Takes the next step towards a stream, as the real worker does. */
  #begin(created: LogPosition | undefined): void {
    const { database } = this.#options;
    const { slots, end } = database;
    const name = this.#nameFor(database.catalogue);
    const prefix = historyPrefix("sim", this.#history());
    const slotNames = [...slots.keys()].filter((one) => one.startsWith(prefix));
    const slot = slotNames.includes(name) ? name : slotNames[0];
    const isLost = slot !== undefined && database.lostSlots.has(slot);
    const existing = slot === undefined || created !== undefined ? undefined : { isLost };
    const isCreated = created !== undefined;
    switch (nextSlotStep({ existing, end, followed: this.#followed, isCreated })) {
      case "drop":
        database.dropSlot(slot ?? name);
        this.#followed = 0n;
        this.#defer(() => this.#begin(undefined));
        return;
      case "create":
        this.#defer(() => this.#begin(end));
        return;
      case "stream":
        // The database cannot stream removed WAL, so the worker starts over.
        if (isLost) this.#defer(() => this.connect());
        else this.#stream(existing && slot, slots.get(slot ?? "") ?? created ?? 0n);
    }
  }

  #history() {
    const { system, timeline } = this.#options.database;
    return { system, timeline, cache: "sim", mapping: this.#options.namespace, publication: "" };
  }

  #nameFor(catalogue: string): string {
    return slotName("sim", this.#history(), catalogue);
  }

  #stream(slot: string | undefined, from: LogPosition): void {
    const { hasReplica = false, database } = this.#options;
    this.#slot = slot;
    this.#readPosition = from;
    this.#feed = new ChangeFeed({ from, replicas: hasReplica ? 2 : 0 });
    this.#takeSchema();
    const isKnown = slot === this.#nameFor(database.catalogue);
    if (isKnown && this.#facts) this.#facts = { ...this.#facts, cleared: visibility.everywhere };
    this.#follow(this.#feed);
    this.#watch(this.#feed);
  }

  /** Decodes the log with the current schema snapshot from now on. */
  #takeSchema(): void {
    const { database, mayBeKept = true } = this.#options;
    // The rows of another table are not invalidated yet.
    this.#isFollowing = false;
    this.#catalogue = database.catalogue;
    this.#barrier = { next: database.snapshot().next, end: database.end };
    const isKept = this.#slot !== undefined || mayBeKept;
    const isNamed = !isKept || this.#slot === this.#nameFor(this.#catalogue);
    this.#facts = { isChanged: false, reach: this.#visibility(), cleared: undefined, isNamed };
  }

  #visibility(): Visibility {
    const { database, hasReplica = false } = this.#options;
    const { next, end } = this.#barrier;
    if (database.snapshot().oldest < next) return visibility.hidden;
    return hasReplica && database.replayed < end ? visibility.visible : visibility.everywhere;
  }

  /** Runs the table watcher's next steps. */
  #watch(feed: ChangeFeed): void {
    const { database, namespace } = this.#options;
    if (this.#facts === undefined) return;
    const isChanged = this.#catalogue !== database.catalogue;
    const facts = { ...this.#facts, isChanged, reach: this.#visibility() };
    this.#facts = facts;
    switch (nextWatchStep(facts)) {
      case "read":
        this.#takeSchema();
        break;
      case "clear": {
        const all = new Targets();
        all.addNamespace(namespace);
        this.#invalidate(all, () => {
          if (this.#facts) this.#facts = { ...this.#facts, cleared: facts.reach };
          this.#watch(feed);
        });
        return;
      }
      case "name":
        database.slots.set(this.#nameFor(this.#catalogue), feed.confirmed);
        if (this.#slot !== undefined) database.dropSlot(this.#slot);
        this.connect();
        return;
      case "wait":
        break;
      case "rest":
        this.#isFollowing = true;
    }
    this.#defer(() => this.#watch(feed));
  }

  /** Reads new WAL, checks visibility, and confirms the position. */
  #follow(feed: ChangeFeed): void {
    const { database, namespace } = this.#options;
    for (const { id, key, others, end } of database.entriesAfter(this.#readPosition)) {
      feed.begin(id, end);
      // Under another name, the table is not mapped.
      const isMapped = key !== undefined && !this.#catalogue.includes("away");
      for (let row = 0; isMapped && row < others; row++) {
        feed.change(namespace, (to) => to.addKey(namespace, `other-${row}`));
        feed.setItemCount(namespace, itemsMax);
      }
      if (isMapped) feed.change(namespace, (to) => to.addKey(namespace, key));
      feed.commit(end);
      this.#readPosition = end;
    }
    if (feed.awaitsSnapshot) feed.onSnapshot(database.snapshot());
    feed.onReplayed(0, database.replayed);
    feed.onReplayed(1, database.end);
    for (let batch = feed.take(); batch !== undefined; batch = feed.take()) this.#send(feed, batch);
    const mayDrop = this.#facts !== undefined && mayDiscardWal(this.#facts);
    if (this.#slot !== undefined && mayDrop && database.slots.has(this.#slot)) {
      database.slots.set(this.#slot, feed.confirmed);
    }
    this.#defer(() => this.#follow(feed));
  }

  #send(feed: ChangeFeed, batch: Batch): void {
    this.#invalidate(batch.targets, () => feed.acknowledge(batch));
  }

  #invalidate(targets: Targets, done: () => void): void {
    const requests: SimRequest[] = [];
    for (const [namespace, { isWhole, keys }] of targets.entries()) {
      if (isWhole) requests.push({ kind: "invalidate", namespace, tags: [], wholeNamespace: true });
      for (const key of keys) {
        const target = { keys: [utf8(key)], tags: [], wholeNamespace: false };
        requests.push({ kind: "invalidate", namespace, ...target });
      }
    }
    let pending = requests.length;
    for (const request of requests) {
      this.#retry(request, () => {
        pending--;
        if (pending === 0) done();
      });
    }
  }

  /** Tries random nodes until one returns a receipt. */
  #retry(request: SimRequest, done: () => void): void {
    const { listener, random, nodes } = this.#options;
    const connection = this.#connection;
    listener.ask(random.pick(nodes), request, attemptMs, (attempt) => {
      if (connection !== this.#connection) return;
      if (attempt.kind === "receipt" && attempt.complete) done();
      else this.#defer(() => this.#retry(request, done));
    });
  }

  #defer(work: () => void): void {
    const { scheduler, random } = this.#options;
    const connection = this.#connection;
    scheduler.after(random.float() * pauseMs, () => {
      if (connection === this.#connection) work();
    });
  }
}
