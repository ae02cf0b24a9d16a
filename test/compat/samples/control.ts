// Samples of control plane commands, results and lease messages. Every optional field is present
// once and absent once, and every enum value is used.
import { defaultNamespaceConfig } from "./records.js";

export const member = (node: string, incarnation: number) => ({ node, incarnation });
const expect = { shard: 300, epoch: 2 ** 32 + 70, configVersion: 2 ** 32 + 71 };
const [one, two] = [member("n1", 5), member("n2", 2 ** 33)];

export const settings = {
  leaseMs: 1000,
  leaseWaitMs: 1000.5,
  heartbeatMs: 200,
  driftPct: 1,
  slackMs: 20,
  inSyncTimeoutMs: 500,
  copies: 2,
  onNoReplica: "cold",
  coldAfterMs: 5000,
  restoreAfterMs: 1000,
};

export const register = {
  kind: "register",
  node: "n1",
  storeId: "0123456789abcdef0123456789abcdef",
  bootId: "boot",
  address: "10.0.0.1:7401",
  httpAddress: "",
  region: "eu",
  zone: "zürich",
  memoryBytes: 2 ** 40,
};

const reason = "asked for";

const bodies = {
  bootstrap: { kind: "bootstrap", clusterId: "c1", settings, shardCount: 64 },
  "bootstrap waits": {
    kind: "bootstrap",
    clusterId: "c1",
    settings: { ...settings, onNoReplica: "wait" },
    shardCount: 1,
  },
  register,
  failover: {
    kind: "failover",
    fence: one,
    items: [
      { expect, to: two, cold: false, keptThrough: 2 ** 34 + 9 },
      { expect: { ...expect, shard: 1 }, to: one, cold: true, keptThrough: 0 },
    ],
    reason: "no heartbeat",
  },
  "failover without a fence": { kind: "failover", fence: undefined, items: [], reason: "" },
  unfence: { kind: "unfence", node: one },
  "set-node-state active": {
    kind: "set-node-state",
    node: one,
    state: "ACTIVE",
    resting: false,
    reason,
  },
  "set-node-state draining": {
    kind: "set-node-state",
    node: one,
    state: "DRAINING",
    resting: true,
    reason,
  },
  "set-node-state gone": {
    kind: "set-node-state",
    node: one,
    state: "GONE",
    resting: false,
    reason,
  },
  "change-copies": { kind: "change-copies", items: [{ expect, join: [one, two], drop: [] }] },
  "change-in-sync": { kind: "change-in-sync", expect, by: one, inSync: [one, two] },
  "begin-hand-over": { kind: "begin-hand-over", items: [{ expect, to: two }], reason },
  transfer: { kind: "transfer", items: [{ expect, to: two, lastSequence: 2 ** 35 }] },
  "abort-hand-over": { kind: "abort-hand-over", items: [{ expect }], reason },
  "create-namespace": { kind: "create-namespace", name: "users", config: defaultNamespaceConfig },
  "set-namespace": {
    kind: "set-namespace",
    name: "users",
    config: defaultNamespaceConfig,
    expectVersion: 200,
  },
  "set-namespace at any version": {
    kind: "set-namespace",
    name: "users",
    config: defaultNamespaceConfig,
    expectVersion: undefined,
  },
  "flush-namespace": { kind: "flush-namespace", name: "users" },
  "delete-namespace": { kind: "delete-namespace", name: "users" },
  effective: { kind: "effective", items: [{ namespace: 3, version: 200 }] },
  "report-loss": {
    kind: "report-loss",
    shard: 300,
    fromEpoch: 70,
    toEpoch: 90,
    by: one,
    lostCount: 1000,
  },
  "begin-moves": {
    kind: "begin-moves",
    items: [{ shard: 300, from: one, to: two }],
    together: true,
    parent: 7,
    reason,
  },
  "begin-drain": { kind: "begin-drain", node: one, reason },
  "cancel-operation": { kind: "cancel-operation", id: 300, reason },
  "begin-split": { kind: "begin-split", shard: 300, at: 8192, reason },
  split: { kind: "split", expect, lastSequence: 2 ** 35 },
  "hand-over-shard": { kind: "hand-over-shard", shard: 300, to: "n2", reason },
  "hand-over-shard to anyone": { kind: "hand-over-shard", shard: 3, to: undefined, reason },
};

const logged = { requestId: undefined, basisIndex: 400, at: 1_700_000_000_000.25 };

const at = { shard: 300, epoch: 2 ** 32 + 70 };
const heartbeat = {
  kind: "heartbeat",
  node: "n1",
  incarnation: 5,
  heartbeatSeq: 900,
  gaveUpThrough: 0,
  heardSeq: 899,
  appliedIndex: 1234,
  stateHash: 0xfedc_ba98,
  mapVersion: 1200,
  reports: [{ ...at, namespacesVersion: 1100 }],
  released: [{ ...at, operation: 4, lastSequence: 2 ** 33 + 5 }],
  leaving: true,
  lagging: false,
};

/** By format and name; see formats.ts. */
export const controlSamples = {
  command: {
    ...Object.fromEntries(
      Object.entries(bodies).map(([name, command]) => [name, { ...logged, command }]),
    ),
    "of an operator": { ...logged, requestId: "request-1", command: bodies["flush-namespace"] },
  },
  result: {
    done: { ok: true, index: 2 ** 32, conflicts: [1, 300], value: 7 },
    refused: { ok: false, index: 400, code: "CONFLICT", message: "shard 3 is at epoch 70" },
  },
  lease: {
    heartbeat,
    "heartbeat of a node that gave up": {
      ...heartbeat,
      gaveUpThrough: 890,
      reports: [],
      released: [],
      leaving: false,
      lagging: true,
    },
    confirmation: {
      kind: "confirmation",
      term: 3,
      incarnation: 5,
      heartbeatSeq: 900,
      leaseMs: 1000,
      mapVersion: 1200,
      serveAfter: [{ ...at, remainingMs: 400 }],
    },
    "position-query": { kind: "position-query", term: 3, round: 2, shards: [at] },
    "position-answer": {
      kind: "position-answer",
      term: 3,
      round: 2,
      incarnation: 5,
      answers: [{ ...at, tailEpoch: 60, position: 2 ** 34, staged: true }],
    },
    "release-request": {
      kind: "release-request",
      items: [{ ...at, operation: 4, to: two }],
    },
    "drop-request": {
      kind: "drop-request",
      items: [{ ...at, configVersion: 1100, member: two }],
    },
  },
};
