// Queries each shard's primary for the replicas and near caches that have applied an invalidation.

import { after, type Instant } from "../../base/time.js";
import { holdsItems, memberOf } from "../../core/control/state/registry.js";
import type { ShardDriver } from "../../driver/shard/shard-driver.js";
import type { NodeId, Sequence, ShardId } from "../../model/ids.js";
import { selfLink } from "../../model/links.js";
import { linksOf } from "../../model/settings.js";
import { followersOf, hasMember, type Member, sameMember } from "../../model/shard-map.js";
import type { DataNode } from "../data-node.js";
import type { LinkProgress } from "../link/link-progress.js";
import { absentRecipients } from "./absent-recipients.js";
import {
  type DeliveryReport,
  type DeliveryRequest,
  decodeRequest,
  deliveryResponse,
} from "./delivery-message.js";
import type { SharedRequest } from "./fan-out-message.js";
import { NearAcks } from "./near-acks.js";
import { nearExpiryMs } from "./subscription.js";
import type { NearCacheListener, Subscriptions } from "./subscriptions.js";

type Replica = { readonly member: Member; ms: number | undefined };
type ObservedShard = {
  readonly driver: ShardDriver;
  readonly shard: ShardId;
  readonly sequence: Sequence;
  readonly copies: readonly Replica[];
  readonly links: readonly { readonly name: string; ms: number | undefined }[];
};

/** The maximum number of pending requests. Further ones get a partial result immediately. */
const pendingMax = 1024;
/** The fraction of the caller's timeout that this node may use. */
const waitShare = 0.8;

/** Reports on the shards that this node serves. */
export class DeliveryObserver {
  readonly #node: DataNode;
  readonly #subscriptions: Subscriptions;
  readonly #pending = new Set<Observation>();

  constructor(node: DataNode, subscriptions: Subscriptions) {
    this.#node = node;
    this.#subscriptions = subscriptions;
    node.calls.serve("reach", ({ payload, remaining, reply }) => {
      const deadline = after(node.clock.now(), remaining * waitShare);
      const request = decodeRequest(payload);
      this.observe(request, deadline, (report) => reply(deliveryResponse.encode(report)));
    });
    // Requests without a waiting caller need no exact times.
    node.onProgress(() => this.#check(({ isAwaited }) => isAwaited, false));
    subscriptions.links.onReport(() => this.#check(({ isAwaited }) => isAwaited, false));
    const isWaiting = () => this.#pending.size > 0;
    node.onTick(() => this.#check(() => true, false), isWaiting);
    node.onStop(() => this.#check(() => true, true));
  }

  /** Calls `done` once all have confirmed, or at the deadline. */
  observe(
    request: DeliveryRequest,
    deadline: Instant,
    done: (report: DeliveryReport) => void,
  ): void {
    const listeners = request.region === undefined ? this.#listeners(request) : [];
    const observation = new Observation(this.#node, this.#subscriptions, request, {
      deadline,
      done,
    });
    observation.subscribe(listeners, () => {
      if (this.#pending.has(observation) && observation.check(false))
        this.#pending.delete(observation);
    });
    if (!observation.check(this.#pending.size >= pendingMax)) this.#pending.add(observation);
  }

  /** Whether {@link observe} might report a near cache, a link or a fenced node. */
  hasOtherRecipients({ namespace, local = false }: SharedRequest, now: Instant): boolean {
    const scope = { namespace, isKeysOnly: false, isLocal: local !== false, region: undefined };
    return (
      this.#subscriptions.awaitedListeners(now, scope).length > 0 ||
      awaitedLinks(this.#node, scope).length > 0 ||
      [...this.#node.state.nodes.values()].some(({ state }) => state === "FENCED")
    );
  }

  /** Whether all replicas have applied a local part, and no near cache trusts a former primary. */
  isDelivered(shard: ShardId, achieved: number, now: Instant): boolean {
    const driver = this.#node.shard(shard);
    if (driver?.record === undefined) return false;
    const { record, predecessorGoneAt } = driver;
    // `achieved` does not count read replicas.
    if (followersOf(record).length > 0) return false;
    const replicas = 1 + record.backups.length;
    // ⚑ delivered-to-all-replicas
    return achieved === replicas && after(predecessorGoneAt, nearExpiryMs) <= now;
  }

  #check(filter: (pending: Observation) => boolean, isFinal: boolean): void {
    for (const pending of this.#pending) {
      if (filter(pending) && pending.check(isFinal)) this.#pending.delete(pending);
    }
  }

  /** This node's near caches, and those that may still trust a former primary. */
  #listeners({ positions, ...scope }: DeliveryRequest): NearCacheListener[] {
    const now = this.#node.clock.now();
    const listeners = this.#subscriptions.awaitedListeners(now, scope);
    for (const { shard } of positions) {
      const driver = this.#node.shard(shard);
      const lapsesAt = driver && after(driver.predecessorGoneAt, nearExpiryMs);
      // ⚑ former-near-caches-awaited
      if (lapsesAt === undefined || lapsesAt <= now) continue;
      listeners.push({ name: `near caches of shard ${shard}'s former primary`, lapsesAt });
    }
    return listeners;
  }
}

class Observation {
  readonly isAwaited: boolean;
  readonly #node: DataNode;
  readonly #links: LinkProgress;
  readonly #namespace: string;
  readonly #isFlush: boolean;
  readonly #startedAt: Instant;
  readonly #shards: readonly ObservedShard[];
  /** Whether all replicas are awaited, including partitioned ones. */
  readonly #awaitsAll: boolean;
  readonly #findAbsent: () => readonly string[];
  /** One that returns is only awaited by the next request, which the caller then sends. */
  readonly #absent: readonly string[];
  #nearCaches: NearAcks | undefined;
  readonly #completion: {
    readonly deadline: Instant;
    readonly done: (report: DeliveryReport) => void;
  };

  constructor(
    node: DataNode,
    subscriptions: Subscriptions,
    request: DeliveryRequest,
    completion: { readonly deadline: Instant; readonly done: (report: DeliveryReport) => void },
  ) {
    this.isAwaited = request.isAwaited;
    this.#node = node;
    this.#links = subscriptions.links;
    this.#findAbsent = () => absentRecipients(node, subscriptions, request);
    this.#absent = this.#findAbsent();
    this.#namespace = request.namespace ?? "";
    this.#isFlush = request.isFlush === true;
    this.#startedAt = node.clock.now();
    this.#completion = completion;
    const includesAll = request.region === undefined || isPartitioned(node, request.region);
    this.#awaitsAll = includesAll && mayServeStale(node, request.namespace);
    this.#shards = observedShardsOf(node, request, this.#awaitsAll);
  }

  /** Also waits for near caches. Calls `onComplete` when the last one confirms. */
  subscribe(listeners: readonly NearCacheListener[], onComplete: () => void): void {
    const acks = new NearAcks(listeners, () => this.#elapsed(), onComplete);
    this.#nearCaches = acks;
    listeners.forEach(({ subscription }, index) => {
      subscription?.whenApplied(acks, index, this.isAwaited);
    });
  }

  /** Checks for confirmations. If none is missing or time is up, calls `done` and returns true. */
  check(isFinal: boolean): boolean {
    const now = this.#node.clock.now();
    let pending = 0;
    for (const observed of this.#shards) {
      // Another node serves the shard now, or none does.
      if (!observed.driver.mayServe()) continue;
      for (const replica of observed.copies) {
        if (replica.ms === undefined && hasApplied(this.#node, observed, replica.member))
          replica.ms = this.#elapsed();
        if (replica.ms === undefined && !this.#isExempt(replica.member)) pending++;
      }
      pending += this.#countPendingLinks(observed);
    }
    pending += this.#nearCaches?.pendingAt(now) ?? 0;
    if (pending === 0 && this.#absent.length > 0) pending = this.#findAbsent().length;
    if (pending > 0 && !isFinal && now < this.#completion.deadline) return false;
    this.#completion.done(this.#buildReport());
    return true;
  }

  #countPendingLinks({ driver, sequence, links }: ObservedShard): number {
    for (const link of links) {
      const skippedThrough = this.#links.skippedThrough(link.name, this.#namespace, driver.shard);
      // ⚑ link-skipped-is-missing
      if (this.#isFlush && sequence <= skippedThrough) continue;
      if (this.#links.hasDelivered(link.name, this.#namespace, driver, sequence)) {
        link.ms ??= this.#elapsed();
      }
    }
    return links.filter(({ ms }) => ms === undefined).length;
  }

  /**
   * Whether a replica need not be awaited: its process has ended, or was fenced. A partitioned
   * region keeps serving stale-tolerant reads, so it must be reported to a caller that waits for
   * all.
   */
  #isExempt({ node, incarnation }: Member): boolean {
    const address = this.#node.map().nodes.get(node);
    if (address?.incarnation !== incarnation || address.state === "GONE") return true;
    // ⚑ cut-off-replicas-are-named
    return address.state === "FENCED" && !this.#awaitsAll;
  }

  #elapsed(): number {
    return Math.ceil(this.#node.clock.now() - this.#startedAt);
  }

  #buildReport(): DeliveryReport {
    const shards = this.#shards
      .filter(({ driver }) => driver.mayServe())
      .map(({ shard, copies, links }) => ({
        shard,
        copies: [
          ...copies
            .filter(({ member, ms }) => ms !== undefined || !this.#isExempt(member))
            .map(({ member, ms }) => ({ name: member.node as string, ms })),
          ...links.map(({ name, ms }) => ({ name: `link ${name}`, ms })),
          ...this.#absent.map((name) => ({ name, ms: undefined })),
        ],
      }));
    return { shards, nearCaches: this.#nearCaches?.finish() ?? [] };
  }
}

/**
 * Whether all nodes of a region are out of the cluster, as in a partition. A single missing node
 * has more likely crashed.
 */
function isPartitioned({ state }: DataNode, region: string): boolean {
  return [...state.nodes.values()].every((one) => {
    return one.region !== region || one.state === "FENCED" || one.state === "GONE";
  });
}

/** Whether a partitioned node may keep serving reads of the namespace. */
function mayServeStale({ state }: DataNode, namespace = ""): boolean {
  const { readMode, staleIfCutOff } = state.namespaces.get(namespace)?.config ?? {};
  const allowsStale = readMode === "session" || readMode === "any" || staleIfCutOff === true;
  return allowsStale || state.settings.home !== "";
}

/** The links that must confirm, whether or not their workers are running. */
export function awaitedLinks(
  { state }: DataNode,
  request: Pick<DeliveryRequest, "namespace" | "isLocal" | "region">,
): string[] {
  const { link = "none" } = state.namespaces.get(request.namespace ?? "")?.config ?? {};
  if (link === "none" || request.isLocal) return [];
  const all = linksOf(state.settings);
  // ⚑ link-region-awaits-self
  const selfLinks = all.filter((name) => name === selfLink);
  return request.region === undefined ? all : selfLinks;
}

function observedShardsOf(
  node: DataNode,
  request: DeliveryRequest,
  awaitsAll: boolean,
): ObservedShard[] {
  const { positions, region } = request;
  const linkNames = awaitedLinks(node, request);
  const { nodes } = node.map();
  // A partitioned node may still serve from replicas that the map no longer lists.
  const partitioned = [...node.state.nodes.values()].filter((one) => {
    return awaitsAll && one.state === "FENCED" && holdsItems(one);
  });
  const isIncluded = (id: NodeId): boolean =>
    region === undefined || nodes.get(id)?.region === region;
  const observed: ObservedShard[] = [];
  for (const { shard, sequence } of positions) {
    const driver = node.shard(shard);
    const record = driver?.record;
    if (driver === undefined || record?.primary === undefined || !driver.mayServe()) continue;
    const all = [record.primary, ...record.backups, ...followersOf(record)];
    const listed = all.filter((member) => isIncluded(member.node));
    const unlisted = partitioned.map(memberOf).filter((member) => {
      return isIncluded(member.node) && !hasMember(listed, member);
    });
    const members = [...listed, ...unlisted];
    const copies = members.map((member) => ({ member, ms: undefined }));
    const links = linkNames.map((name) => ({ name, ms: undefined }));
    observed.push({ driver, shard, sequence, copies, links });
  }
  return observed;
}

function hasApplied(node: DataNode, { driver, sequence }: ObservedShard, member: Member): boolean {
  const { record, replica } = driver;
  // A fenced node may serve stale data, regardless of what it has applied.
  if (node.map().nodes.get(member.node)?.state === "FENCED") return false;
  if (sameMember(member, record?.primary)) return replica.last() >= sequence;
  // Most replicas are in sync, and all of those have what the primary counts as acknowledged.
  if (replica.acked() >= sequence && record && hasMember(record.inSync, member)) return true;
  const { replicas } = replica.status();
  const peer = replicas.find((one) => sameMember(one.member, member));
  // A replica that has left the shard serves no reads.
  return peer === undefined || peer.acked >= sequence;
}
