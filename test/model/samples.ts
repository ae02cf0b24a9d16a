// Arbitrary configs, records and items, valid by the schema, for property tests.
import fc from "fast-check";
import type { DataRecord, Dedupe } from "../../src/model/data-record.js";
import { clientId, epoch, namespaceId, sequence, shardTime } from "../../src/model/ids.js";
import { limits } from "../../src/model/limits.js";
import { defaultNamespaceConfig, type NamespaceConfig } from "../../src/model/namespace-config.js";
import type { TransferredItem } from "../../src/model/shard-store.js";

const duration = () => fc.oneof(fc.constant(0), fc.integer({ min: 1, max: limits.ttlMsMax }));

/** Configs that the schema accepts. */
export function anyConfig(): fc.Arbitrary<NamespaceConfig> {
  return fc
    .record({
      eviction: fc.constantFrom("adaptive", "lru", "lfu", "tinylfu", "s3fifo", "none"),
      maxBytes: fc.integer({ min: 2 ** 20, max: 2 ** 50 }),
      maxItems: fc.nat(),
      maxItemBytes: fc.oneof(fc.constant(0), fc.integer({ min: 64, max: 2 ** 20 })),
      ttlDefaultMs: duration(),
      ttlMaxMs: duration(),
      ttlJitterPct: fc.nat(100),
      ttlNegativeMs: duration(),
      ttlGraceMs: duration(),
      writeConcern: fc.constantFrom("async", "coherent", "insync"),
      minInSync: fc.integer({ min: 1, max: 16 }),
      readMode: fc.constantFrom("linearizable", "any"),
      maxStalenessMs: fc.nat(),
      nearAllowed: fc.boolean(),
      nearMaxTtlMs: fc.integer({ min: 1, max: limits.ttlMsMax }),
    })
    .map((config) => ({
      // The first version's encoding lacks all later settings.
      ...defaultNamespaceConfig,
      ...config,
      ttlMaxMs: config.ttlMaxMs === 0 ? 0 : Math.max(config.ttlMaxMs, config.ttlDefaultMs),
    }));
}

const count = () => fc.maxSafeNat();
const namespace = () => count().map(namespaceId);
const key = () => fc.uint8Array({ minLength: 1, maxLength: 40 });
const value = () => fc.uint8Array({ maxLength: 100 });
const time = () => fc.oneof(fc.constant(0), fc.maxSafeNat(), fc.constant(1234.5)).map(shardTime);
const stamp = () => count().map(sequence);
const tag = () => fc.string({ unit: "grapheme", minLength: 1, maxLength: 20 });
const tags = () => fc.array(tag(), { maxLength: limits.tagsPerItemMax });

const optionalFields = {
  expiresAt: time(),
  tags: tags(),
  graceMs: fc.oneof(fc.constant(0), count()),
  sourceVersion: fc.oneof(fc.constant(0), count()),
  insync: fc.boolean(),
  pages: fc.option(fc.record({ id: key(), footprint: count() }), { nil: undefined }),
};

const dedupe = (): fc.Arbitrary<Dedupe | undefined> =>
  fc.option(
    fc.record({
      clientId: fc.string({ minLength: 1, maxLength: limits.clientIdMax }).map(clientId),
      requestSeq: count(),
      ackedUpTo: count(),
      outcome: fc.record({
        status: fc.constantFrom("STORED", "TOUCHED", "INCREMENTED"),
        value: fc.maxSafeInteger(),
        expiresAt: time(),
      }),
    }),
    { nil: undefined },
  );

const hash = () => fc.nat(2 ** 32 - 1);
const kind = <K extends DataRecord["kind"]>(name: K) => fc.constant(name);

const group = {
  namespace: namespace(),
  changes: fc.array(
    fc.oneof(
      fc.record({
        kind: fc.constant("set"),
        key: key(),
        value: value(),
        stamp: stamp(),
        ...optionalFields,
      }),
      fc.record({ kind: fc.constant("delete"), key: key() }),
      fc.record({ kind: fc.constant("touch"), key: key(), expiresAt: time() }),
    ),
    { maxLength: 4 },
  ),
  insync: fc.boolean(),
  dedupe: dedupe(),
  result: fc.option(value(), { nil: undefined }),
};
const edit = fc.record({ at: fc.nat(4000), removed: fc.nat(4000), added: value() });

/** Records of every kind. */
export function anyRecord(): fc.Arbitrary<DataRecord> {
  return fc.oneof(
    fc.record({ kind: kind("epoch"), epoch: count().map(epoch) }),
    fc.record({
      kind: kind("config"),
      namespace: namespace(),
      name: fc.string(),
      version: count(),
      generation: count(),
      config: anyConfig(),
      shareBytes: count(),
      shareItems: count(),
    }),
    fc.record({ kind: kind("drop"), namespace: namespace(), version: count() }),
    fc.record({
      kind: kind("set"),
      namespace: namespace(),
      key: key(),
      value: value(),
      stamp: stamp(),
      dedupe: dedupe(),
      ...optionalFields,
    }),
    fc.record({ kind: kind("delete"), namespace: namespace(), key: key() }),
    fc.record({ kind: kind("evict"), namespace: namespace(), key: key() }),
    fc.record({
      kind: kind("touch"),
      namespace: namespace(),
      key: key(),
      expiresAt: time(),
      dedupe: dedupe(),
    }),
    fc.record({ kind: kind("invalidate-tag"), namespace: namespace(), tag: tag() }),
    fc.record({ kind: kind("invalidate-namespace"), namespace: namespace() }),
    fc.record({
      kind: kind("soften"),
      namespace: namespace(),
      tag: fc.oneof(fc.constant(""), tag()),
    }),
    fc.record({ kind: kind("soften-key"), namespace: namespace(), key: key() }),
    fc.record({ kind: kind("distrust"), namespaces: fc.array(namespace(), { maxLength: 5 }) }),
    fc.record({ kind: kind("tag-floor"), namespace: namespace(), tag: tag(), floor: stamp() }),
    fc.record({ kind: kind("time"), now: time() }),
    fc.record({ kind: kind("lease"), hash: hash(), from: time(), until: time() }),
    fc.record({ kind: kind("lease-end"), hash: hash() }),
    fc.record({ kind: kind("leases-end") }),
    fc.record({ kind: kind("group"), ...group }),
    fc.record({
      kind: kind("paged-group"),
      ...group,
      pages: fc.array(
        fc.oneof(
          fc.record({ kind: fc.constant("write"), key: key(), value: value() }),
          fc.record({ kind: fc.constant("edit"), key: key(), edits: fc.array(edit) }),
          fc.record({ kind: fc.constant("remove"), key: key() }),
        ),
        { maxLength: 4 },
      ),
    }),
    fc.record({
      kind: kind("dirty"),
      namespace: namespace(),
      key: key(),
      value: value(),
      isGone: fc.boolean(),
      expiresAt: time(),
      dedupe: dedupe(),
    }),
    fc.record({ kind: kind("flush") }),
    fc.record({
      kind: kind("link"),
      name: tag(),
      soft: fc.boolean(),
      keys: fc.array(key(), { maxLength: 3 }),
      tags: fc.array(tag(), { maxLength: 3 }),
      retainedBytes: count(),
    }),
    fc.record({
      kind: kind("link-cause"),
      name: tag(),
      soft: fc.boolean(),
      keys: fc.array(key(), { maxLength: 3 }),
      tags: fc.array(tag(), { maxLength: 3 }),
      retainedBytes: count(),
      cause: fc.constantFrom("write" as const, "local" as const, "cdc" as const),
    }),
    fc.record({
      kind: kind("clean"),
      namespace: namespace(),
      items: fc.array(fc.record({ key: key(), version: stamp() }), { maxLength: 4 }),
      isDropped: fc.boolean(),
    }),
    fc.record({ kind: kind("fence"), namespace: namespace() }),
    fc.record({ kind: kind("settle-flushes"), namespace: namespace() }),
    fc.record({
      kind: kind("distrust-expiring"),
      namespaces: fc.array(namespace(), { maxLength: 5 }),
    }),
    fc.record({
      kind: kind("distrust-copies"),
      namespaces: fc.array(namespace(), { maxLength: 5 }),
      withTtl: fc.boolean(),
    }),
  );
}

/** Items as transferred during catch-up. */
export function anyItemCopy(): fc.Arbitrary<TransferredItem> {
  return fc.record({
    namespace: namespace(),
    key: key(),
    value: value(),
    version: stamp(),
    stamp: stamp(),
    writtenAt: time(),
    frequency: fc.nat(15),
    ...optionalFields,
  });
}
