// Samples of replication data: records of every kind, the messages that carry them, and exported
// tables.
import { utf8 } from "../../../src/base/bytes.js";

export const defaultNamespaceConfig = {
  eviction: "adaptive",
  maxBytes: 64 * 2 ** 20,
  maxItems: 0,
  maxItemBytes: 0,
  ttlDefaultMs: 0,
  ttlMaxMs: 0,
  ttlJitterPct: 0,
  ttlNegativeMs: 1000,
  ttlGraceMs: 0,
  writeConcern: "async",
  minInSync: 1,
  readMode: "linearizable",
  maxStalenessMs: 1000,
  nearAllowed: true,
  nearMaxTtlMs: 60_000,
};

const configs = {
  adaptive: defaultNamespaceConfig,
  lru: { ...defaultNamespaceConfig, eviction: "lru", writeConcern: "coherent" },
  lfu: { ...defaultNamespaceConfig, eviction: "lfu", writeConcern: "insync" },
  tinylfu: { ...defaultNamespaceConfig, eviction: "tinylfu", readMode: "session" },
  s3fifo: { ...defaultNamespaceConfig, eviction: "s3fifo", readMode: "bounded" },
  none: { ...defaultNamespaceConfig, eviction: "none", readMode: "any" },
  "with every field": {
    eviction: "lru",
    maxBytes: 2 ** 40,
    maxItems: 1_000_000,
    maxItemBytes: 65_536,
    ttlDefaultMs: 600_000,
    ttlMaxMs: 86_400_000,
    ttlJitterPct: 15,
    ttlNegativeMs: 2000,
    ttlGraceMs: 21_600_000,
    writeConcern: "insync",
    minInSync: 2,
    readMode: "bounded",
    maxStalenessMs: 500,
    nearAllowed: false,
    nearMaxTtlMs: 5000,
  },
};

const ordinal = 2 ** 32;
const address = { namespace: 3, key: utf8("key") };
const plain = {
  expiresAt: 0,
  stamp: 5 * ordinal + 7,
  tags: [],
  graceMs: 0,
  sourceVersion: 0,
  insync: false,
  dedupe: undefined,
};
const dedupe = (status: string, value = 0, expiresAt = 0) => ({
  clientId: "client-1",
  requestSeq: 300,
  ackedUpTo: 299,
  outcome: { status, value, expiresAt },
});

const records = {
  epoch: { kind: "epoch", epoch: 2 ** 32 + 70 },
  config: {
    kind: "config",
    namespace: 3,
    name: "users",
    version: 200,
    generation: 2,
    config: configs["with every field"],
    shareBytes: 2 ** 34,
    shareItems: 15_625,
  },
  drop: { kind: "drop", namespace: 3, version: 300 },
  set: { kind: "set", ...address, value: utf8("value"), ...plain },
  "set with every field": {
    kind: "set",
    ...address,
    value: utf8("value"),
    expiresAt: 90_000.5,
    stamp: 5 * ordinal + 7,
    tags: ["org:7", "zürich"],
    graceMs: 60_000,
    sourceVersion: 2 ** 40,
    insync: true,
    dedupe: dedupe("STORED"),
  },
  delete: { kind: "delete", ...address },
  evict: { kind: "evict", ...address },
  touch: { kind: "touch", ...address, expiresAt: 90_000, dedupe: undefined },
  "touch of a client": {
    kind: "touch",
    ...address,
    expiresAt: 0,
    dedupe: dedupe("TOUCHED", 0, 90_000.5),
  },
  "invalidate-tag": { kind: "invalidate-tag", namespace: 3, tag: "org:7" },
  "invalidate-namespace": { kind: "invalidate-namespace", namespace: 3 },
  "tag-floor": { kind: "tag-floor", namespace: 3, tag: "org:7", floor: 5 * ordinal + 6 },
  time: { kind: "time", now: 90_001.25 },
  "outcome of an increment": {
    kind: "outcome",
    dedupe: dedupe("INCREMENTED", -42),
    insync: true,
  },
  "outcome of a condition": {
    kind: "outcome",
    dedupe: dedupe("CONDITION_NOT_MET", 5 * ordinal + 7),
    insync: false,
  },
  "outcome of a miss": { kind: "outcome", dedupe: dedupe("MISS"), insync: false },
  lease: { kind: "lease", hash: 0xfedc_ba98, from: 90_000, until: 95_000.5 },
  "lease-end": { kind: "lease-end", hash: 0xfedc_ba98 },
  "leases-end": { kind: "leases-end" },
  split: { kind: "split", at: 8192 },
  soften: { kind: "soften", namespace: 3, tag: "org:7" },
  "soften everything": { kind: "soften", namespace: 3, tag: "" },
  "soften-key": { kind: "soften-key", ...address },
};

const head = { shard: 300, epoch: 2 ** 32 + 70, round: 2 };
const at = 5 * ordinal + 900;
const lineage = [
  { epoch: 60, start: 4 * ordinal, inherited: 3 * ordinal + 12 },
  { epoch: 2 ** 32 + 70, start: 5 * ordinal, inherited: 4 * ordinal + 8 },
];
const item = {
  ...address,
  value: utf8("value"),
  version: at,
  stamp: at - 1,
  writtenAt: 80_000.5,
  frequency: 15,
  expiresAt: 90_000,
  tags: ["org:7"],
  graceMs: 60_000,
  sourceVersion: 9,
  insync: true,
};

const messages = {
  append: {
    kind: "append",
    ...head,
    previous: at,
    records: [
      { sequence: at + 1, time: 80_001, record: records.set },
      { sequence: at + 2, time: 80_002, record: records.delete },
    ],
    walked: 2 ** 32,
    acked: at - 5,
    time: 80_003,
  },
  ack: { kind: "ack", ...head, sequence: at, staged: 0, cursor: 2 ** 32 },
  resume: { kind: "resume", ...head, lineage, last: at, cursor: 70_000, staged: 0, full: true },
  diverged: { kind: "diverged", ...head, common: 4 * ordinal + 8 },
  "rewind-fetch": {
    kind: "rewind-fetch",
    ...head,
    offset: 3,
    names: [{ name: address, lost: true }],
  },
  "rewind-answer": { kind: "rewind-answer", ...head, offset: 3, at, answers: [item, undefined] },
  tables: {
    kind: "tables",
    ...head,
    full: true,
    at,
    time: 80_003,
    lineage,
    offset: 0,
    total: 300,
    bytes: utf8("tables"),
  },
  chunk: { kind: "chunk", ...head, at, from: 0, to: 70_000, time: 80_003, items: [item] },
};

/** The history of a shard, for its tables: sequence, shard time and record. */
const history = [
  records.config,
  { ...records.config, namespace: 4, name: "orders", version: 201, config: configs.lfu },
  records.set,
  records["set with every field"],
  records["invalidate-tag"],
  records["tag-floor"],
  records.soften,
  records["soften everything"],
  records.delete,
  records["soften-key"],
  records["touch of a client"],
  records.time,
  records["outcome of an increment"],
  records.time,
  { kind: "invalidate-namespace", namespace: 4 },
  // The first client is expired, a second one is idle and a third one active.
  { kind: "time", now: 900_000 },
  { kind: "outcome", dedupe: { ...dedupe("STORED"), clientId: "client-2" }, insync: false },
  { kind: "time", now: 900_001 },
  { kind: "outcome", dedupe: { ...dedupe("STORED"), clientId: "client-3" }, insync: false },
  { kind: "invalidate-tag", namespace: 3, tag: "zürich" },
  records.lease,
].map((record, index) => [at + index, 80_000 + index, record]);

/** By format and name; see formats.ts. */
export const recordSamples = {
  "namespace-config": configs,
  record: records,
  replication: Object.fromEntries(
    Object.entries(messages).map(([name, message]) => [
      name,
      { from: 5, to: 2 ** 33, allowance: 0.25, messages: [message] },
    ]),
  ),
  tables: { "of a shard": { records: history } },
};
