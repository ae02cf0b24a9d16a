// Samples a shard's items. Scans run in hash order, so the first items are a random sample. Large
// items are sampled separately, since a few of them may use most of the memory.

import type { NamespaceId, ShardTime } from "../../model/ids.js";
import { limits } from "../../model/limits.js";
import { type SampleOptions, scanEnd } from "../../model/shard-store.js";
import {
  largeItemBytes,
  type SampledItem,
  type SampleQuota,
  type Steps,
} from "../../model/statistics/item-sample.js";
import { type Handle, none } from "./eviction/item-access.js";
import { staleness } from "./expiry/stale.js";
import type { Namespace } from "./namespace.js";
import type { ShardState } from "./shard-state.js";

/** The limits per step on items described and on items only examined. */
const describedPerStep = 128;
const scannedPerStep = 4096;
/**
 * Up to this many items, a namespace is sampled through its eviction order, since a scan would
 * mostly find other namespaces' items.
 */
const listedItemsMax = 1024;

type Stratum = { readonly namespace: Namespace; readonly quota: number; items: SampledItem[] };

/** See {@link ShardStore.sample}. */
export function* sampleItems(
  state: ShardState,
  { quotas, visitsMax, now }: SampleOptions,
): Steps<Map<NamespaceId, SampledItem[]>> {
  const samples = new Map<NamespaceId, SampledItem[]>();
  const toScan = new Map<Namespace, Stratum>();
  const strata: Stratum[] = [];
  for (const [id, quota] of quotas) {
    const namespace = state.usedNamespace(id);
    if (namespace === undefined || namespace.items === 0) continue;
    const stratum = { namespace, quota: quota.small, items: [] };
    strata.push(stratum);
    if (namespace.items > listedItemsMax || !namespace.order.isListable)
      toScan.set(namespace, stratum);
    else yield* describeAt(state, stratum, sampleEvenly(state, namespace, quota.small), now);
    samples.set(id, yield* sampleLarge(state, namespace, quota, now));
  }
  yield* scanStrata(state, toScan, visitsMax, now);
  for (const { namespace, items } of strata) {
    const total = {
      items: namespace.heldItems() - namespace.large.sizes.size,
      bytes: namespace.heldBytes() - namespace.large.bytes,
    };
    samples.set(namespace.id, [
      ...(samples.get(namespace.id) ?? []),
      ...applyWeights(items, total),
    ]);
    yield;
  }
  return samples;
}

function* scanStrata(
  state: ShardState,
  unfilled: Map<Namespace, Stratum>,
  visitsMax: number,
  now: ShardTime,
): Steps<void> {
  const range: Handle[] = [];
  for (let from = 0, scanned = 0; from < scanEnd && scanned < visitsMax && unfilled.size > 0; ) {
    from = state.index.range(from, range, describedPerStep);
    scanned += Math.max(1, range.length);
    for (const item of range) {
      const stratum = unfilled.get(state.ownerOf(item));
      if (stratum === undefined || state.isPage(stratum.namespace, item)) continue;
      if (state.items.bytes(item) >= largeItemBytes) continue;
      stratum.items.push(describe(state, stratum.namespace, item, now));
      if (stratum.items.length >= stratum.quota) unfilled.delete(stratum.namespace);
    }
    yield;
  }
}

/** The hashes of about `count` small items, spread evenly over the eviction order. */
function sampleEvenly(state: ShardState, namespace: Namespace, count: number): number[] {
  const small: Handle[] = [];
  namespace.order.visitAll((item) => {
    if (state.items.bytes(item) < largeItemBytes) small.push(item);
  });
  const stride = Math.max(1, small.length / count);
  const hashes: number[] = [];
  // Each shard starts at a different offset, or one-item samples would always have the same age.
  for (let at = (stride * (state.last % 97)) / 97; at < small.length; at += stride) {
    hashes.push(state.items.computeHash(small[Math.floor(at)]!));
  }
  return hashes;
}

/** Describes the items at these hashes that still exist. */
function* describeAt(
  state: ShardState,
  { namespace, items }: Omit<Stratum, "quota">,
  hashes: readonly number[],
  now: ShardTime,
): Steps<void> {
  for (const [at, hash] of hashes.entries()) {
    if (at % describedPerStep === 0) yield;
    let item = state.index.seek(hash);
    const isWanted = () =>
      state.ownerOf(item) === namespace &&
      !state.isPage(namespace, item) &&
      state.items.computeHash(item) === hash;
    while (item !== none && !isWanted()) item = state.index.next();
    if (item !== none) items.push(describe(state, namespace, item, now));
  }
}

/** Takes the largest items individually, and a sample of the other large items. */
function* sampleLarge(
  state: ShardState,
  namespace: Namespace,
  quota: SampleQuota,
  now: ShardTime,
): Steps<SampledItem[]> {
  const { sizes } = namespace.large;
  const count = sizes.size;
  const threshold = (scanEnd * quota.large) / count;
  const largest: { readonly hash: number; readonly size: number }[] = [];
  const sampled: number[] = [];
  let scanned = 0;
  for (const [hash, size] of sizes) {
    if (hash < threshold || scanned === quota.largest) sampled.push(hash);
    if (largest.length < quota.largest || size > (largest.at(-1)?.size ?? 0)) {
      largest.push({ hash, size });
      largest.sort((a, b) => b.size - a.size).splice(quota.largest);
    }
    // Writes may add items as fast as they are examined.
    if (++scanned >= count) break;
    if (scanned % scannedPerStep === 0) yield;
  }
  const top = new Set(largest.map(({ hash }) => hash));
  const [topItems, others]: [SampledItem[], SampledItem[]] = [[], []];
  yield* describeAt(state, { namespace, items: topItems }, [...top], now);
  const rest = sampled.filter((hash) => !top.has(hash));
  yield* describeAt(state, { namespace, items: others }, rest, now);
  const total = { items: sizes.size, bytes: namespace.large.bytes };
  if (others.length === 0) return applyWeights(topItems, total);
  total.items -= topItems.length;
  for (const { size } of topItems) total.bytes -= size;
  return [...topItems, ...applyWeights(others, total)];
}

/** Weights a sample so that it represents this many items and bytes. */
function applyWeights(
  sample: readonly SampledItem[],
  total: { readonly items: number; readonly bytes: number },
): SampledItem[] {
  const items = Math.max(0, total.items) / sample.length;
  const factor = Math.max(0, total.bytes) / sample.reduce((sum, { size }) => sum + size, 0);
  return sample.map((item) => ({ ...item, items, bytes: item.size * factor }));
}

function describe(
  state: ShardState,
  namespace: Namespace,
  item: Handle,
  now: ShardTime,
): SampledItem {
  const { items } = state;
  const key = items.key(item);
  const size = items.bytes(item);
  const endsAt = items.endsAt(item);
  const keyMax = size < largeItemBytes ? limits.sampledKeyBytesMax : limits.namedKeyBytesMax;
  return {
    key: key.length > keyMax ? key.slice(0, keyMax) : key,
    keyLength: key.length,
    tags: items.tags(item),
    size,
    items: 1,
    bytes: size,
    ageMs: Math.max(0, Math.round(now - state.writtenAt(item))),
    ttlMs: endsAt === 0 ? 0 : Math.max(1, Math.round(endsAt - now)),
    use: useOf(state, namespace, item, now),
  };
}

function useOf(
  state: ShardState,
  namespace: Namespace,
  item: Handle,
  now: ShardTime,
): SampledItem["use"] {
  const isUseful =
    state.isLive(namespace, item, now) || staleness(state, namespace, item, now) !== "miss";
  if (!isUseful) return "dead";
  if (state.items.wasRead(item)) return "read";
  return state.items.version(item) > state.primarySince ? "unread" : "unobserved";
}
