// Tracks the progress that `holdfast link` workers report: how far invalidations have reached each
// remote cluster, for callers that wait for them, and the lag, for status and metrics. Positions
// are also stored in the shards, for the next worker. A link may have several workers.

import { counter, flag, list, message, struct, text, type ValueOf } from "../../base/schema.js";
import { after, distantPast, type Instant } from "../../base/time.js";
import { linkedNamespaces } from "../../driver/shard/link-records.js";
import type { ShardDriver } from "../../driver/shard/shard-driver.js";
import type { Sequence, ShardId } from "../../model/ids.js";
import {
  advancePosition,
  type Followed,
  linkCoverageVersion,
  positionIn,
  type StoredPosition,
} from "../../model/links.js";
import { linksOf } from "../../model/settings.js";
import type { LinkLogView } from "../../model/shard-store.js";
import { cdcNamespaces } from "../../model/worker-jobs.js";
import { queryNodes } from "../admin/query-nodes.js";
import type { DataNode } from "../data-node.js";
import { isInHistory, type LinkPosition, type LinkReader } from "./link-updates.js";

export type LinkReport = {
  /** The target has confirmed every invalidation up to these positions. */
  readonly delivered: readonly (LinkPosition & { readonly shard: ShardId })[];
  /** The namespaces for which `delivered` does not hold. */
  readonly rejected: readonly string[];
  /** How many of the worker's gaps may have spared unevictable items in the target. */
  readonly sparingGaps: number;
  /** By namespace, how many of the worker's flushes the target has skipped. */
  readonly skippedFlushes: Readonly<Record<string, number>>;
  /** The namespaces with a registered CDC job in the target; undefined means unknown. */
  readonly followed: Followed | undefined;
  /** The age of the oldest invalidation that the target has not confirmed. */
  readonly lagMs: number;
  readonly pending: number;
  /** Why the link is not making progress; empty means no known reason. */
  readonly error: string;
};

const linkStatus = struct({
  name: text(),
  isConnected: flag,
  lagMs: counter(),
  pending: counter(),
  error: text(),
});
export type LinkStatus = ValueOf<typeof linkStatus>;
const statusMessage = message(list(linkStatus));

type LastReport = {
  readonly report: LinkReport | undefined;
  /** The time of the report, or when this node began to expect one. */
  readonly lastContactAt: Instant;
};

type Worker = LastReport & {
  readonly delivered: Map<ShardId, LinkPosition & Pick<LinkReport, "rejected">>;
};

type Link = {
  readonly workers: Map<LinkReader, Worker>;
  /** Invalidations up to here may have been replaced by a gap that spared their items. */
  readonly sparedThrough: Map<ShardId, number>;
  /** By namespace and shard: flushes up to here may have been skipped. */
  readonly skippedThrough: Map<string, readonly number[]>;
  last: LastReport;
};

/** Workers report five times a second. After this long, one is considered disconnected. */
const workerTimeoutMs = 2000;
/** A replacement worker redelivers about this much of its predecessor's most recent work. */
const storeIntervalMs = 150;

export class LinkProgress {
  readonly #node: DataNode;
  readonly #links = new Map<string, Link>();
  #nextStoreAt: Instant = distantPast;
  #onReport = (): void => undefined;

  constructor(node: DataNode) {
    this.#node = node;
    node.calls.serve("links", ({ reply }) => reply(statusMessage.encode(this.localStatus())));
    node.onTick(() => this.#syncLinks());
  }

  /** Sets the listener for reports. */
  onReport(listener: () => void): void {
    this.#onReport = listener;
  }

  /** Reports for links that the cluster's settings do not list are ignored. */
  report(reader: LinkReader, report: LinkReport): void {
    if (!this.#links.has(reader.name)) this.#syncLinks();
    const link = this.#links.get(reader.name);
    if (link === undefined) return;
    const lastContactAt = this.#node.clock.now();
    const before = link.workers.get(reader);
    if (report.followed) this.#recordFollowed(reader.name, report.followed, lastContactAt);
    if (report.sparingGaps > (before?.report?.sparingGaps ?? 0)) {
      for (const { id } of this.#node.map().shards) {
        link.sparedThrough.set(id, this.#node.shard(id)?.replica.last() ?? 0);
      }
    }
    for (const [namespace, count] of Object.entries(report.skippedFlushes)) {
      const isNew = count !== before?.report?.skippedFlushes[namespace];
      if (!isNew || !this.#node.state.namespaces.has(namespace)) continue;
      const ends = this.#node
        .map()
        .shards.map(({ id }) => this.#node.shard(id)?.replica.last() ?? 0);
      link.skippedThrough.set(namespace, ends);
    }
    const delivered: Worker["delivered"] = before?.delivered ?? new Map();
    const { rejected } = report;
    for (const position of report.delivered)
      delivered.set(position.shard, { rejected, ...position });
    link.last = { report, lastContactAt };
    link.workers.set(reader, { report, lastContactAt, delivered });
    if (lastContactAt >= this.#nextStoreAt) this.#storePositions();
    this.#onReport();
  }

  /** A target whose CDC job was forgotten has missed the changes since its worker stopped. */
  #recordFollowed(link: string, reported: Followed, now: Instant): void {
    const node = this.#node;
    const { namespaces, settings, clusterVersion } = node.state;
    if (clusterVersion < linkCoverageVersion || !node.cdcTargets.isNews(link, reported)) return;
    const names = reported.names.filter((name) => namespaces.has(name));
    const dropped = node.cdcTargets.droppedBy(link, names);
    const missed = [...linkedNamespaces(namespaces).values()].filter(
      ({ name }) => dropped.includes(name) && cdcNamespaces(settings).includes(name),
    );
    if (missed.length > 0) {
      const drivers = node.map().shards.map(({ id }) => node.shard(id));
      const driver = drivers.find((one) => one?.mayServe());
      // The next report tries again.
      if (driver === undefined) return;
      // ⚑ link-retired-cdc-is-gap
      for (const { id } of missed) driver.logCdcGap(id, now);
    }
    node.cdcTargets.record(link, { ...reported, names });
  }

  /** Removes a worker whose stream has ended. */
  removeWorker(reader: LinkReader): void {
    this.#storePositions();
    this.#links.get(reader.name)?.workers.delete(reader);
  }

  /** The sequence up to which the link's target may have skipped a namespace's flushes. */
  skippedThrough(name: string, namespace: string, shard: ShardId): number {
    return this.#links.get(name)?.skippedThrough.get(namespace)?.[shard] ?? -1;
  }

  /** Whether the link's target has confirmed a namespace's invalidations up to a sequence. */
  hasDelivered(name: string, namespace: string, driver: ShardDriver, sequence: Sequence): boolean {
    const link = this.#links.get(name);
    // ⚑ link-spared-is-missing
    if (sequence <= (link?.sparedThrough.get(driver.shard) ?? -1)) return false;
    for (const { delivered } of link?.workers.values() ?? []) {
      const position = delivered.get(driver.shard);
      if (position === undefined) continue;
      // ⚑ link-rejected-is-missing
      if (position.rejected.includes(namespace)) continue;
      if (position.sequence >= sequence && isInHistory(driver, position)) return true;
    }
    // ⚑ link-absent-is-missing
    return false;
  }

  /** The status of each link's best worker. Workers connect only to nodes with primaries. */
  localStatus(): LinkStatus[] {
    this.#syncLinks();
    return [...this.#links].map(([name, { workers, last }]) => {
      const all = Array.from(workers.values(), (worker) => this.#statusOf(name, worker));
      return all.sort(worstFirst).at(-1) ?? this.#statusOf(name, last);
    });
  }

  #statusOf(name: string, { report, lastContactAt }: LastReport): LinkStatus {
    const { clock, self } = this.#node;
    const silentMs = Math.ceil(clock.now() - lastContactAt);
    const isConnected = report !== undefined && silentMs < workerTimeoutMs;
    const lagMs = (report?.lagMs ?? 0) + (isConnected ? 0 : silentMs);
    const error = isConnected ? report.error : `no link worker is connected to ${self}`;
    return { name, isConnected, lagMs, pending: report?.pending ?? 0, error };
  }

  #storePositions(): void {
    const node = this.#node;
    const now = node.clock.now();
    this.#nextStoreAt = after(now, storeIntervalMs);
    const names = linksOf(node.state.settings);
    for (const { id } of node.map().shards) {
      const driver = node.shard(id);
      if (!driver?.replica.isPrimary()) continue;
      const positions = names.flatMap((name) => this.#positionOf(name, driver) ?? []);
      const isDue = positions.some((position) => hasAdvanced(position, driver.store.links));
      // ⚑ link-stores-positions
      if (isDue && driver.mayServe()) driver.logLinkPositions(positions, now);
    }
  }

  #positionOf(link: string, driver: ShardDriver): StoredPosition | undefined {
    let position = driver.store.links.positions?.find((one) => one.link === link);
    for (const [{ clusterId }, { delivered }] of this.#links.get(link)?.workers ?? []) {
      const reported = delivered.get(driver.shard);
      if (clusterId === "" || reported === undefined || !isInHistory(driver, reported)) continue;
      position = advancePosition(position, { link, ...reported });
    }
    return position;
  }

  /** The worst state of each link at any primary. */
  clusterStatus(deadline: Instant, done: (links: readonly LinkStatus[]) => void): void {
    const { calls, self, state } = this.#node;
    const statuses = this.localStatus();
    const primaries = new Set(this.#node.map().shards.flatMap((one) => one.primary?.node ?? []));
    primaries.delete(self);
    const { decode } = statusMessage;
    const request = { method: "links", payload: new Uint8Array(), deadline, decode } as const;
    const names = linksOf(state.settings);
    queryNodes(calls, names.length === 0 ? [] : [...primaries], request, {
      onResponse: (_from, links) => statuses.push(...links),
      done: () => done(names.map((name) => worstOf(name, statuses))),
    });
  }

  #syncLinks(): void {
    const { self, state, clock } = this.#node;
    if (state.settings.links === "" && this.#links.size === 0) return;
    const isPrimary = this.#node.map().shards.some(({ primary }) => primary?.node === self);
    const names = isPrimary ? linksOf(state.settings) : [];
    for (const name of this.#links.keys()) {
      if (names.includes(name)) continue;
      this.#links.delete(name);
      this.#node.cdcTargets.forget(name);
    }
    for (const name of names) {
      if (this.#links.has(name)) continue;
      this.#links.set(name, {
        workers: new Map(),
        sparedThrough: new Map(),
        skippedThrough: new Map(),
        last: { report: undefined, lastContactAt: clock.now() },
      });
    }
  }
}

/**
 * Whether a position has advanced past a log entry. The record that stores a position does not
 * count, or each write would trigger another.
 */
function hasAdvanced(position: StoredPosition, { positions, newest }: LinkLogView): boolean {
  const stored = positions?.find(({ link }) => link === position.link);
  if (stored === undefined || stored.sequence < Math.min(newest, position.sequence)) return true;
  return stored.held.some(({ namespace, sequence }) => positionIn(position, namespace) > sequence);
}

function worstFirst(a: LinkStatus, b: LinkStatus): number {
  return Number(a.isConnected) - Number(b.isConnected) || b.lagMs - a.lagMs;
}

function worstOf(name: string, all: readonly LinkStatus[]): LinkStatus {
  const [worst] = all.filter((one) => one.name === name).sort(worstFirst);
  return worst ?? { name, isConnected: false, lagMs: 0, pending: 0, error: "no primary responded" };
}
