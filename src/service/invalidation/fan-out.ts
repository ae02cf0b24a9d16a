// Fans an invalidation out to all shards, with one request per node, since one per shard would
// cost more than the work itself. Invalidations are idempotent, so failed parts are retried.
// Hot path: `npm run bench -- mix`.

import { appendTo } from "../../base/maps.js";
import { after, distantPast, earlier, type Instant } from "../../base/time.js";
import type { CallOutcome } from "../../driver/peer-calls.js";
import type { Respond } from "../../driver/shard/shard-call.js";
import { skipTags, type TagProbe } from "../../driver/shard/tag-skipping.js";
import { type NodeId, type ShardId, slot } from "../../model/ids.js";
import { limits } from "../../model/limits.js";
import type { Shard, SlotRange } from "../../model/shard-map.js";
import { overlaps } from "../../model/slot-ranges.js";
import { hashedTag, tagLogSlotOf } from "../../model/tag-skips.js";
import type { CacheService } from "../cache-service.js";
import type { DataNode } from "../data-node.js";
import type { ExecuteOptions, WaitOptions } from "../request-context.js";
import { hasPrimaryFailed } from "../resends.js";
import { awaitedLinks, type DeliveryObserver } from "./delivery-status.js";
import {
  decodeResults,
  encodeResults,
  type FanOutRequest,
  invalidateRequest,
  type PartResult,
  type SharedRequest,
} from "./fan-out-message.js";
import { confirmedPart, partOf, type ReceiptPart } from "./receipt-part.js";
import type { Recipients, RoundNotices } from "./round-notices.js";

export type FanOutTerms = {
  readonly waiting: WaitOptions;
  readonly isBarrier: boolean;
  /** Restricts it to the shards that own these slots. */
  readonly slots?: readonly SlotRange[] | undefined;
  /** For a round: collects the nodes that must be notified of its end. */
  readonly recipients?: Recipients;
};

/** Called with the result for the slots at an index of the request. */
type OnResponse = (part: ReceiptPart, requested: SlotRange, at: number) => void;

type Observer = Pick<DeliveryObserver, "hasOtherRecipients" | "isDelivered">;
type Notices = Pick<RoundNotices, "take" | "receive">;

const method = "invalidate-6";
const anyEpoch = 0;
const prepareIntervalMs = 1000;

/** The timeout for one node's parts. Failed parts are retried individually. */
const responseTimeoutMs = 1000;
/**
 * The fraction of the caller's timeout that the node may use: a stuck shard must not hide others.
 */
const serveTimeFraction = 0.9;

export class FanOut {
  readonly #node: DataNode;
  readonly #cache: Pick<CacheService, "execute">;
  readonly #observer: Observer;
  readonly #notices: Notices;
  #isStopped = false;
  #preparedAt: Instant = distantPast;

  constructor(
    node: DataNode,
    cache: Pick<CacheService, "execute">,
    observer: Observer,
    notices: Notices,
  ) {
    this.#node = node;
    this.#cache = cache;
    this.#observer = observer;
    this.#notices = notices;
    node.onTick((now) => this.#prepareFilters(now));
    node.calls.serve(method, ({ payload, remaining, reply }) => {
      const now = node.clock.now();
      const deadline = after(now, remaining * serveTimeFraction);
      const request = invalidateRequest.decode(payload);
      // ⚑ round-carries-notices
      if (request.closed !== undefined) notices.receive(request.closed, now);
      const isUrgent = this.#open(request.request, now);
      const { mapVersion } = node.map();
      let pending = request.parts.length;
      const results = new Array<ReceiptPart>(pending);
      this.#run(request, { deadline, mayForward: false }, (part, _slots, at) => {
        results[at] = part;
        if (--pending === 0) reply(encodeResults(results, mapVersion, isUrgent));
      });
    });
    node.onStop(() => {
      this.#isStopped = true;
    });
  }

  /** Calls `done` once, with parts that cover the slots. The map must have shards. */
  execute(
    request: SharedRequest,
    terms: FanOutTerms,
    done: (parts: readonly ReceiptPart[]) => void,
  ): void {
    const { waiting, isBarrier, recipients, slots } = terms;
    const all = this.#node.map().shards;
    const shards = slots ? all.filter((shard) => overlaps(slots, shard.slots)) : all;
    const options = { mayForward: true, epoch: anyEpoch, ...waiting };
    const results: ReceiptPart[] = [];
    let pending = shards.length;
    const onResponse = (part: ReceiptPart, requested: SlotRange): void => {
      results.push(part);
      // The shard was split in the meantime. The missing slots belong to another shard now ⚑.
      // ⚑ invalidate-both-halves
      const rest = remainingSlots(requested, part.slots);
      if (rest !== undefined) this.#route(request, rest, options, onResponse);
      else if (--pending === 0) done(results);
    };
    const local: Shard[] = [];
    const byNode = new Map<NodeId, Shard[]>();
    for (const shard of shards) {
      const to = this.#node.availability.isUnavailable(shard) ? undefined : shard.primary?.node;
      // An unreachable region is not awaited: the cache refuses these parts at once.
      const isLocal = to === undefined || to === this.#node.self || this.#node.isCutOffFrom(to);
      if (isLocal) local.push(shard);
      else appendTo(byNode, to, shard);
    }
    // Local parts run first, so that their records share a frame with the calls to the backups.
    this.#open(request, this.#node.clock.now());
    this.#run({ request, maySkip: true, isBarrier, parts: local }, options, onResponse);
    for (const [to, parts] of byNode)
      this.#send(to, { request, maySkip: true, isBarrier, parts }, options, onResponse, recipients);
  }

  /** A shard that skips its part never sees the request, but must reject derived fills too. */
  #open(request: SharedRequest, now: Instant): boolean {
    // ⚑ skipped-part-opens-round
    return this.#node.openRounds.open(request, now);
  }

  #send(
    to: NodeId,
    query: Omit<FanOutRequest, "parts"> & { readonly parts: readonly Shard[] },
    options: ExecuteOptions,
    onResponse: (part: ReceiptPart, requested: SlotRange) => void,
    recipients: Recipients | undefined,
  ): void {
    const { request, parts } = query;
    const { deadline } = options;
    const { clock, calls } = this.#node;
    const serveBy = earlier(deadline, after(clock.now(), responseTimeoutMs));
    const message = recipients ? { closed: this.#notices.take(to), ...query } : query;
    const payload = invalidateRequest.encodePooled(message);
    if (recipients?.has(to) === false) recipients.set(to, false);
    const { mapVersion } = this.#node.map();
    const decode = (response: Uint8Array): PartResult[] => {
      const { isUrgent, results } = decodeResults(response, parts, mapVersion);
      if (isUrgent) recipients?.set(to, true);
      return results;
    };
    const isOverdue = (): boolean => parts.some((shard) => hasPrimaryFailed(this.#node, shard));
    let isConcluded = false;
    const conclude = (outcome: CallOutcome<readonly PartResult[]>): void => {
      if (isConcluded) return;
      isConcluded = true;
      const results = outcome.kind === "answered" ? outcome.answer : [];
      parts.forEach(({ slots }, at) => {
        const result = results[at];
        if (typeof result === "object") onResponse(result, slots);
        else {
          const isRepeated = result === "indeterminate" || outcome.kind === "timed-out";
          this.#route(request, slots, { isRepeated, ...options }, onResponse);
        }
      });
    };
    const onResend = (): void => conclude({ kind: "timed-out" });
    calls.call({ to, method, payload, deadline, decode, serveBy, isOverdue, onResend }, conclude);
  }

  /** Sends the invalidation to one shard through the cache service, which waits and retries. */
  #route(
    request: SharedRequest,
    slots: SlotRange,
    options: ExecuteOptions,
    onResponse: (part: ReceiptPart, requested: SlotRange) => void,
  ): void {
    this.#cache.execute({ slots, ...request }, options, (executed) => {
      onResponse(partOf(this.#node.map(), slots, executed), slots);
    });
  }

  /** Starts parts on local primaries. Only those that fail there need the cache's routing state. */
  #run(
    { request, maySkip, isBarrier, parts }: FanOutRequest,
    routing: Omit<ExecuteOptions, "epoch">,
    report: OnResponse,
  ): void {
    const { deadline, mayForward } = routing;
    const node = this.#node;
    const now = node.clock.now();
    const map = node.map();
    const mayStart = now < deadline && !this.#isStopped;
    const concernsOthers = this.#observer.hasOtherRecipients(request, now);
    const isDelivered = (shard: ShardId, achieved: number): boolean =>
      !concernsOthers && this.#observer.isDelivered(shard, achieved, now);
    const log = (slots: SlotRange, epoch: number, tags: readonly string[], at: number): void => {
      const route = (retry?: Pick<ExecuteOptions, "isRepeated" | "ownerWaitMs">): void => {
        const options = { ...routing, epoch: mayForward ? anyEpoch : epoch, ...retry };
        this.#route(request, slots, options, (part) => report(part, slots, at));
      };
      const respond: Respond = (executed) => {
        if (!executed.ok) {
          // An attempt that failed late must not restart the wait for a primary.
          const waitMs = routing.waitsForFailover ? limits.failoverWaitMs : limits.ownerWaitMs;
          const ownerWaitMs = waitMs - (node.clock.now() - now);
          const isRepeated = executed.error.outcome === "indeterminate";
          if (ownerWaitMs <= 0) report(partOf(node.map(), slots, executed), slots, at);
          // Deferred, since the shard may be in the middle of a role change.
          else node.timers.soon(() => route({ isRepeated, ownerWaitMs }));
          return;
        }
        const part = partOf(map, slots, executed);
        const isSameMap = executed.reply.fence.mapVersion === map.mapVersion;
        report(
          { ...part, isDelivered: isSameMap && isDelivered(part.shard, part.achieved) },
          slots,
          at,
        );
      };
      const shard = map.shards[map.slotTable[slots.lo] ?? -1];
      const driver = mayStart && shard?.epoch === epoch ? node.shard(shard.id) : undefined;
      if (!driver?.execute({ slots, ...request, tags }, { now, deadline, respond })) route();
    };
    const probe = mayStart && maySkip ? this.#probeOf(request, isBarrier, now) : undefined;
    parts.forEach(({ epoch, slots }, at) => {
      const driver = node.shard(map.slotTable[slots.lo] as ShardId);
      const presentTags = probe && driver && skipTags(driver, epoch, probe);
      if (driver?.record === undefined || presentTags?.length !== 0) {
        log(slots, epoch, presentTags ?? request.tags, at);
        return;
      }
      // The filter's base would cover the tags, but clients also use a receipt as a read barrier.
      // ⚑ skip-covers-acknowledged
      const sequence = driver.replica.acked();
      const achieved = driver.replica.achieved(sequence);
      const part = confirmedPart(
        driver.record,
        sequence,
        achieved,
        isDelivered(driver.shard, achieved),
      );
      report(part, slots, at);
    });
  }

  #prepareFilters(now: Instant): void {
    const node = this.#node;
    if (now - this.#preparedAt < prepareIntervalMs) return;
    this.#preparedAt = now;
    for (const { id, epoch, primary } of node.map().shards) {
      const driver = primary?.node === node.self ? node.shard(id) : undefined;
      if (driver !== undefined) node.tagFilters.prepare(driver, epoch);
    }
  }

  /** Returns undefined if every shard must log the invalidation. */
  #probeOf(request: SharedRequest, isBarrier: boolean, now: Instant): TagProbe | undefined {
    const { namespace, tags, local } = request;
    const id = this.#node.state.namespaces.get(namespace)?.id;
    if (tags.length === 0 || id === undefined) return undefined;
    // A skip is a read: without a lease, a successor may have stored the tag.
    // ⚑ skip-needs-lease
    if (this.#node.leasedShards(now, 0) === undefined) return undefined;
    const scope = { namespace, isLocal: Boolean(local), region: undefined };
    // Only a record makes a link confirm the shard's earlier invalidations.
    // ⚑ barrier-logs-for-links
    if (isBarrier && awaitedLinks(this.#node, scope).length > 0) return undefined;
    const [home, filters] = [tagLogSlotOf(namespace), this.#node.tagFilters];
    return { id, home, tags: tags.map(hashedTag), isBarrier, now, filters };
  }
}

/** The requested slots that the responding shard does not own. */
function remainingSlots(requested: SlotRange, covered: SlotRange): SlotRange | undefined {
  return covered.hi >= requested.hi ? undefined : { lo: slot(covered.hi + 1), hi: requested.hi };
}
