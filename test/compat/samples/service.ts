// Samples of peer calls: the envelopes, and each request and response.
import { utf8 } from "../../../src/base/bytes.js";
import { CacheError } from "../../../src/model/cache-error.js";

const identity = { clientId: "client-1", requestSeq: 300, ackedUpTo: 299 };
const item = { namespace: "users", key: utf8("key") };
const usual = {
  ttl: "default",
  ttlJitterPct: undefined,
  tags: [],
  graceMs: undefined,
  writeConcern: undefined,
  identity: undefined,
};
const full = {
  ttl: 60_000,
  ttlJitterPct: 10,
  tags: ["org:7"],
  graceMs: 5000,
  writeConcern: "coherent",
  identity,
};
const set = { kind: "set", ...item, value: utf8("value"), ...usual };
const none = { kind: "none" };
const fill = { kind: "fill", ...item, lease: 2 ** 34 + 1 };
const load = { kind: "load", ...item, leaseMs: 5000, waitMs: 1000 };

export const requests = {
  get: { kind: "get", ...item, readMode: undefined, seen: [], near: false },
  "get linearizable": { kind: "get", ...item, readMode: "linearizable", seen: [], near: true },
  "get of a session": {
    kind: "get",
    ...item,
    readMode: "session",
    seen: [2 ** 32 + 1, 2 ** 33 + 1],
    near: false,
  },
  "get bounded": { kind: "get", ...item, readMode: "bounded", seen: [], near: false },
  "get any": { kind: "get", ...item, readMode: "any", seen: [], near: false },
  set: { ...set, condition: none, loadStamp: undefined },
  "set with every field": {
    ...set,
    ...full,
    condition: { kind: "if-version", version: 2 ** 34 },
    loadStamp: 2 ** 34 + 1,
  },
  "set if absent": { ...set, ttl: "none", condition: { kind: "if-absent" }, loadStamp: undefined },
  "set if present": {
    ...set,
    writeConcern: "async",
    condition: { kind: "if-present" },
    loadStamp: undefined,
  },
  "set by the source's version": {
    ...set,
    writeConcern: "insync",
    condition: { kind: "source-version", version: 12 },
    loadStamp: undefined,
  },
  delete: { kind: "delete", ...item, soft: false },
  "delete softly": { kind: "delete", ...item, soft: true },
  touch: { kind: "touch", ...item, ttl: 60_000, writeConcern: undefined, identity },
  increment: {
    kind: "increment",
    ...item,
    delta: -5,
    initial: 2 ** 40,
    ttl: "none",
    writeConcern: "insync",
    identity,
  },
  invalidate: {
    kind: "invalidate",
    namespace: "users",
    slots: { lo: 0, hi: 16_383 },
    tags: ["org:7"],
    wait: "IN_SYNC",
    soft: false,
  },
  load: { ...load, lease: "if-miss", acceptStale: true, near: false },
  "load what is stale too": { ...load, lease: "if-miss-or-stale", acceptStale: false, near: true },
  "load without a lease": { ...load, lease: "none", acceptStale: true, near: false },
  fill: { ...fill, loaded: { kind: "value", value: utf8("value") }, ...full },
  "fill with nothing": { ...fill, loaded: { kind: "not-found" }, ...usual },
  "fill that failed": { ...fill, loaded: { kind: "failed" }, ...usual },
};

const fence = { shard: 300, epoch: 2 ** 32 + 70, mapVersion: 1200, sequence: 2 ** 34 + 1 };
const got = {
  kind: "get",
  fence,
  value: utf8("value"),
  version: 2 ** 34,
  ttlMs: 5000,
  ageMs: 200,
  loadStamp: 0,
  servedBy: { node: "n1", role: "primary", lagMs: 0 },
};
const missed = { ...got, value: utf8(""), version: 0, ttlMs: undefined, loadStamp: 2 ** 34 };
const written = { fence, version: 2 ** 34, achieved: 2 };
export const replies = {
  hit: { ...got, status: "HIT" },
  "hit for a near cache": {
    ...got,
    status: "HIT",
    near: { ttlMs: 60_000, tags: ["org:7"] },
    servedBy: { node: "n2", role: "backup", lagMs: 40 },
  },
  stale: { ...got, status: "STALE" },
  miss: { ...missed, status: "MISS" },
  "miss with a lease": { ...missed, status: "MISS", lease: { stamp: 2 ** 34, leaseMs: 5000 } },
  negative: { ...missed, status: "NEGATIVE" },
  loading: { ...missed, status: "LOADING" },
  stored: { kind: "set", status: "STORED", ...written },
  "condition not met": { kind: "set", status: "CONDITION_NOT_MET", ...written },
  deleted: { kind: "delete", fence, existed: true, achieved: 2 },
  touched: { kind: "touch", fence, status: "TOUCHED", ttlMs: 5000, achieved: 1 },
  "touched nothing": { kind: "touch", fence, status: "MISS", ttlMs: undefined, achieved: 0 },
  incremented: { kind: "increment", value: -5, ttlMs: 5000, ...written },
  "fill stored": { kind: "fill", status: "STORED", ...written },
  "fill superseded": { kind: "fill", status: "SUPERSEDED", ...written },
  "fill ended": { kind: "fill", status: "ENDED", ...written },
  invalidated: {
    kind: "invalidate",
    fence,
    slots: { lo: 0, hi: 255 },
    sequence: 2 ** 34,
    achieved: 2,
  },
};

const shard = {
  shard: 300,
  slots: { lo: 256, hi: 511 },
  epoch: 2 ** 32 + 70,
  configVersion: 2 ** 32 + 71,
  mapVersion: 2 ** 32 + 72,
  primary: "n2",
  address: "10.0.0.2:7401",
};
const stale = new CacheError("STALE_EPOCH", "shard 300 has moved", { outcome: "refused" });
const indeterminate = new CacheError("INDETERMINATE", "no copy answered", {
  outcome: "indeterminate",
});
const errors = {
  "refused with the shard": { ok: false, error: stale, shard },
  "refused with a shard without primary": {
    ok: false,
    error: stale,
    shard: { ...shard, primary: undefined, address: "" },
  },
  indeterminate: { ok: false, error: indeterminate, shard: undefined },
};

const reached = [
  { name: "n1", ms: 2 },
  { name: "n2", ms: undefined },
];
const counts = {
  items: 1000,
  bytes: 2 ** 33,
  shareBytes: 2 ** 34,
  hits: 1,
  misses: 2,
  stale: 3,
  negative: 4,
  evictedForBytes: 5,
  evictedForItems: 6,
  evictedByShrinking: 7,
  evictedDead: 8,
  evictedAgeMs: 9,
  expirations: 10,
  invalidations: 11,
};
const { slots: _, ...sharedRequest } = requests.invalidate;
const parts = [0, 256].map((lo) => ({ epoch: 2 ** 32 + lo, slots: { lo, hi: lo + 255 } }));
const roles = ["follower", "preCandidate", "candidate", "leader", "learner"];
const methods = [
  "data-10",
  "submit",
  "read-index",
  "status",
  "position",
  "transfers",
  "voters",
  "reach",
  "receipt",
  "namespace-stats-6",
  "invalidate-6",
];

/** By format and name; see formats.ts. */
export const serviceSamples = {
  call: Object.fromEntries(
    methods.map((method) => [
      method,
      { method, id: 2 ** 40 + 5, remaining: 1000, payload: utf8("question") },
    ]),
  ),
  answer: { "to any": { id: 2 ** 40 + 5, payload: utf8("answer") } },
  forward: Object.fromEntries(
    Object.entries(requests).map(([name, request]) => [name, { epoch: 2 ** 32 + 70, request }]),
  ),
  "forward-answer": {
    ...Object.fromEntries(
      Object.entries(replies).map(([name, reply]) => [name, { ok: true, reply }]),
    ),
    ...errors,
  },
  "submit-answer": {
    done: { code: "done", result: { ok: true, index: 400, conflicts: [], value: 7 } },
    "not the leader": { code: "not-leader", result: undefined },
    unknown: { code: "unknown", result: undefined },
  },
  "voter-wish": {
    "another voter": { add: ["n4"], remove: ["n1"], force: false, lead: undefined },
    "another leader": { add: [], remove: [], force: true, lead: "n2" },
  },
  "voter-answer": {
    done: undefined,
    refused: new CacheError("CONFLICT", "n4 is no learner"),
  },
  invalidate: { "two shards": { request: sharedRequest, parts } },
  "position-question": { "a shard": 300 },
  position: { served: { epoch: 2 ** 32 + 70, last: 2 ** 34, time: 90_000 }, unserved: undefined },
  "read-index": { confirmed: 2 ** 32 + 70, "not the leader": undefined },
  status: Object.fromEntries(
    roles.map((role) => [
      role,
      {
        pid: 4000,
        role,
        term: 7,
        leader: role === "candidate" ? undefined : "n1",
        bytesUsed: 2 ** 33,
        serving: [0, 300],
      },
    ]),
  ),
  transfers: {
    "a shard on its way": [
      {
        shard: 300,
        items: 1000,
        bytes: 2 ** 33,
        requests: 2 ** 32,
        transfers: [{ to: "n2", items: 500, bytes: 2 ** 32 }],
      },
    ],
  },
  reach: {
    everywhere: {
      positions: [{ shard: 300, sequence: 2 ** 34 }],
      region: undefined,
      isAwaited: true,
    },
    "in a region": { positions: [{ shard: 1, sequence: 900 }], region: "eu", isAwaited: false },
  },
  "reach-answer": { some: { shards: [{ shard: 300, copies: reached }], nearCaches: reached } },
  "receipt-question": { "of a node": "n1.0123abcd.12" },
  receipt: {
    known: {
      namespace: "users",
      ageMs: 300,
      parts: [{ shard: 300, epoch: 2 ** 32 + 70, sequence: 2 ** 34, copies: reached }],
      nearCaches: reached,
    },
    unknown: undefined,
  },
  "namespace-stats": { "of one": { namespace: "users", byShard: true } },
  "namespace-stats-answer": {
    "sum and shard": [
      { namespace: "users", shard: undefined, counts, unflushed: 200 },
      { namespace: "users", shard: 300, counts },
    ],
  },
};
