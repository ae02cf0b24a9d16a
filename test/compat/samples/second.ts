// Samples of what cluster version 2 added: new kinds, and the older ones with every new field.
import { utf8 } from "../../../src/base/bytes.js";
import { controlSamples, member, register, settings } from "./control.js";
import { defaultNamespaceConfig, recordSamples } from "./records.js";
import { replies, requests } from "./service.js";

const [one, two] = [member("n1", 5), member("n2", 2 ** 33)];
const expect = { shard: 300, epoch: 2 ** 32 + 70, configVersion: 2 ** 32 + 71 };
const reason = "asked for";

const config = {
  ...defaultNamespaceConfig,
  trustedOutageMs: 0,
  origin: "read_through",
  writePolicy: "write_behind",
  staleIfCutOff: true,
  originConcurrency: 100,
  originRate: 1000,
  originTimeoutMs: 5000,
  originRestMs: 2000,
  originBreakerPct: 80,
  originAdaptive: true,
  redisDb: 5,
};

const commands = {
  "bootstrap with every setting": {
    kind: "bootstrap",
    clusterId: "c1",
    settings: {
      ...settings,
      autoUpgrade: false,
      leaseGoalMs: 3000,
      autoVoters: false,
      home: "eu",
      survive: "region",
      followers: 2,
      regionPatienceMs: 30_000,
      onHomeLost: "stale",
      nextRegion: "us",
      givenUp: "ap",
    },
    shardCount: 64,
  },
  "register with kept copies": {
    ...register,
    sealed: {
      incarnation: 5,
      copies: [{ shard: 300, lo: 0, hi: 255, last: 2 ** 35, alone: true }],
    },
  },
  "set-namespace with a read mode": {
    kind: "set-namespace",
    name: "users",
    config,
    expectVersion: undefined,
    setsReadMode: true,
  },
  "raise-version": { kind: "raise-version", to: 2, reason },
  "note-change": { kind: "note-change", of: "voters", to: "n1, n2, n3", reason },
  "change-settings": {
    kind: "change-settings",
    change: {
      leaseMs: 3000,
      copies: 3,
      autoUpgrade: true,
      autoVoters: true,
      home: "us",
      survive: "zone",
      followers: 1,
      regionPatienceMs: 60_000,
      onHomeLost: "cold",
      nextRegion: "",
      givenUp: "",
    },
  },
  "step-lease": {
    kind: "step-lease",
    expect: { leaseMs: 1000, leaseWaitMs: 1000.5, leaseGoalMs: 3000 },
  },
  "create-user": {
    kind: "create-user",
    name: "ada",
    grants: [{ role: "reader", namespaces: "users*" }],
  },
  "delete-user": { kind: "delete-user", name: "ada" },
  "change-grants": {
    kind: "change-grants",
    name: "ada",
    add: [{ role: "writer", namespaces: "users" }],
    remove: [{ role: "reader", namespaces: "users*" }],
  },
  "add-token": {
    kind: "add-token",
    name: "ada",
    id: "t1",
    hash: "ab".repeat(32),
    expiresAt: 1_800_000_000_000,
  },
  "revoke-access": {
    kind: "revoke-access",
    name: "ada",
    tokens: ["t1"],
    allTokens: false,
    certificatesBefore: 1_700_000_000,
  },
  "change-followers": { kind: "change-followers", items: [{ expect, join: [one], drop: [two] }] },
  "promote-followers": {
    kind: "promote-followers",
    items: [{ expect, to: one, keptThrough: 2 ** 35 }],
    reason,
  },
};

const item = { namespace: 3, key: utf8("key") };
const identified = {
  clientId: "client-1",
  requestSeq: 300,
  ackedUpTo: 299,
  outcome: { status: "STORED", value: 0, expiresAt: 0 },
};
const usual = { expiresAt: 0, tags: [], graceMs: 0, sourceVersion: 0, insync: false };

const records = {
  distrust: { kind: "distrust", namespaces: [1, 300] },
  group: {
    kind: "group",
    namespace: 3,
    changes: [
      { kind: "set", key: utf8("a"), value: utf8("value"), stamp: 2 ** 35, ...usual },
      { kind: "delete", key: utf8("b") },
      { kind: "touch", key: utf8("c"), expiresAt: 90_000.5 },
    ],
    insync: true,
    dedupe: identified,
    result: utf8("OK"),
  },
  "group without an answer": {
    kind: "group",
    namespace: 3,
    changes: [],
    insync: false,
    dedupe: undefined,
    result: undefined,
  },
  dirty: {
    kind: "dirty",
    ...item,
    value: utf8("value"),
    isGone: false,
    expiresAt: 90_000.5,
    dedupe: identified,
  },
  flush: { kind: "flush" },
  clean: {
    kind: "clean",
    namespace: 3,
    items: [{ key: utf8("key"), version: 2 ** 35 }],
    isDropped: true,
  },
  fence: { kind: "fence", namespace: 3 },
};

const head = { shard: 300, epoch: 2 ** 32 + 70, round: 2 };
const sequence = 5 * 2 ** 32 + 900;
const messages = {
  kept: {
    kind: "kept",
    ...head,
    from: 0,
    to: 70_000,
    items: [{ hash: 0xfedc_ba98, version: sequence, expiresAt: 90_000.5 }],
  },
  changes: {
    kind: "changes",
    ...head,
    at: sequence,
    from: 0,
    to: 70_000,
    time: 80_003,
    items: [],
    kept: [0xfedc_ba98],
  },
  "name-lost": { kind: "name-lost", ...head, common: sequence },
  lost: { kind: "lost", ...head, common: sequence, records: [{ kind: "delete", ...item }] },
  relay: {
    kind: "relay",
    ...head,
    to: two,
    toRound: 3,
    previous: sequence,
    last: sequence + 5,
    acked: sequence - 5,
    time: 80_004,
  },
};

const { heartbeat, confirmation } = controlSamples.lease;
const lost = { lost: 2, lostMs: 500 };

/** By format and name; see formats.ts. */
export const secondSamples = {
  command: {
    ...Object.fromEntries(
      Object.entries(commands).map(([name, command]) => [
        name,
        { requestId: "request-1", basisIndex: 400, at: 1_700_000_000_000.25, by: "ada", command },
      ]),
    ),
  },
  lease: {
    "heartbeat with loads": {
      ...heartbeat,
      origins: [{ namespace: 3, held: 10, wanted: 20, ...lost }],
      raftTerm: 7,
    },
    "confirmation with permits": {
      ...confirmation,
      origins: [{ namespace: 3, permits: 15, ...lost }],
    },
  },
  record: records,
  replication: Object.fromEntries(
    Object.entries(messages).map(([name, message]) => [
      name,
      { from: 5, to: 2 ** 33, allowance: 0.25, messages: [message] },
    ]),
  ),
  tables: {
    "with dirty items": {
      records: [
        [sequence, 80_000, { ...recordSamples.record.config, config }],
        [sequence + 100, 900_100, records.dirty],
        [sequence + 101, 900_101, records.flush],
      ],
    },
  },
  forward: {
    "with the trace of its caller": {
      epoch: 2 ** 32 + 70,
      request: requests.get,
      trace: utf8("trace"),
    },
    "of a load that nobody began": {
      epoch: 2 ** 32 + 70,
      request: {
        ...requests["fill that failed"],
        loaded: { kind: "failed", isUnused: true },
      },
    },
  },
  "forward-answer": {
    "whose origin is busy": {
      ok: true,
      reply: { ...replies.loading, originBusy: true },
    },
  },
};
