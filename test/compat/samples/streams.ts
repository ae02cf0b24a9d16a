// Samples of client stream messages and session tokens.
import { utf8 } from "../../../src/base/bytes.js";

const item = { namespace: "users", key: utf8("key") };
const client = { clientId: "client-1", requestSeq: 300, ackedUpTo: 299, epoch: 2 ** 32 + 70 };
const fence = { shard: 300, epoch: 2 ** 32 + 70, sequence: 2 ** 34 };
const fenced = { achieved: 2, sessionToken: utf8("token"), mapVersion: 1200, fence };

const operations = {
  get: {
    get: {
      ...item,
      readMode: 1,
      lease: 1,
      waitMs: 1000,
      acceptStale: true,
      leaseMs: 5000,
      near: true,
    },
  },
  "get of a session": {
    get: { ...item, maxStalenessMs: 500, sessionToken: utf8("token"), epoch: 70 },
  },
  set: {
    set: { ...item, value: utf8("value"), ttlMs: 60_000, writeConcern: 3, loadStamp: 9, ...client },
  },
  "set with every field": {
    set: {
      ...item,
      value: utf8("value"),
      noTtl: true,
      ttlJitterPct: 10,
      tags: ["org:7"],
      graceMs: 5000,
      condition: { ifVersion: 2 ** 34 },
      ...client,
    },
  },
  delete: { delete: { ...item, epoch: 70 } },
  touch: { touch: { ...item, ttlMs: 60_000, writeConcern: 2, ...client } },
  increment: {
    increment: { ...item, delta: -5, initial: 7, noTtl: true, writeConcern: 1, ...client },
  },
  fill: {
    fill: {
      ...item,
      token: utf8("lease"),
      value: utf8("value"),
      ttlMs: 60_000,
      ttlJitterPct: 10,
      tags: ["org:7"],
      graceMs: 5000,
      writeConcern: 1,
      ...client,
    },
  },
  "fill with nothing": { fill: { ...item, token: utf8("lease"), notFound: true } },
  "fill that failed": { fill: { ...item, token: utf8("lease"), failed: true } },
  cancel: { cancel: 299 },
};

const results = {
  hit: {
    get: {
      status: 1,
      value: utf8("value"),
      version: 2 ** 34,
      ttlMs: 5000,
      ageMs: 200,
      hot: true,
      nearTtlMs: 60_000,
      sessionToken: utf8("token"),
      servedBy: { node: "n1", role: 1, region: "eu", lagMs: 40 },
      mapVersion: 1200,
      fence,
      tags: ["org:7"],
    },
  },
  miss: {
    get: {
      status: 3,
      lease: { token: utf8("lease"), stamp: 2 ** 34, expiresMs: 5000 },
      loadStamp: 2 ** 34,
    },
  },
  set: { set: { status: 1, version: 2 ** 34, ...fenced } },
  delete: { delete: { existed: true, ...fenced } },
  touch: { touch: { status: 1, ttlMs: 5000, ...fenced } },
  increment: { increment: { value: -5, version: 2 ** 34, ttlMs: 5000, ...fenced } },
  fill: { fill: { status: 2, version: 2 ** 34, ...fenced } },
  error: {
    error: {
      code: "STALE_EPOCH",
      outcome: 1,
      retryable: true,
      message: "shard 300 has moved",
      shard: { id: 300, slots: { lo: 256, hi: 511 }, epoch: 2 ** 32 + 70, takeover: 2 },
    },
  },
};

const hello = { protocol: 1, from: "n1", to: "n2" };

/** By format and name; see formats.ts. */
export const streamSamples = {
  "session-request": Object.fromEntries(
    Object.entries(operations).map(([name, operation]) => [
      name,
      { operations: [{ tag: 300, deadlineMs: 1000, ...operation }] },
    ]),
  ),
  "session-response": {
    ...Object.fromEntries(
      Object.entries(results).map(([name, result]) => [
        name,
        { results: [{ tag: 300, ...result }], mapVersion: 1200 },
      ]),
    ),
    first: { mapVersion: 1200, window: 1024, node: "n1" },
  },
  "session-token": {
    "of two shards": {
      seen: [
        [0, 255, 2 ** 34 + 1],
        [256, 511, 2 ** 33 + 1],
        [256, 511, 2 ** 35 + 1],
      ],
    },
  },
  "peer-frame": {
    "hello on the control lane": { hello: { ...hello, lane: 1 } },
    "hello on the bulk lane": { hello: { ...hello, lane: 2 } },
    messages: {
      messages: [1, 2, 3, 4, 5].map((kind) => ({ kind, payload: utf8("message") })),
    },
  },
};
