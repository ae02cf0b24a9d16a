// Samples of what cluster version 3 added: new kinds, and the older ones with every new field.
import { utf8 } from "../../../src/base/bytes.js";
import { controlSamples, member, settings } from "./control.js";
import { defaultNamespaceConfig, recordSamples } from "./records.js";
import { replies, requests } from "./service.js";

const one = member("n1", 5);
const epoch = 2 ** 32 + 70;
const expect = { shard: 300, epoch, configVersion: epoch + 1 };
const sequence = 5 * 2 ** 32 + 900;
const reason = "asked for";

const config = {
  ...defaultNamespaceConfig,
  trustedOutageMs: 0,
  origin: "none",
  writePolicy: "cache",
  staleIfCutOff: false,
  originConcurrency: 100,
  originRate: 1000,
  originTimeoutMs: 5000,
  originRestMs: 2000,
  originBreakerPct: 80,
  originAdaptive: true,
  redisDb: 5,
  maxBytesPct: 40,
  oneSlot: true,
  import: "switched",
  balance: "auto",
  balanceMinBytes: 2 ** 25,
  maxStepElements: 50_000,
  keyspaceEvents: "Ex",
};

const added = { returnWaitMs: 90_000, leaseUsualMs: 1500, autoBalance: true, autoSplit: true };

const commands = {
  "bootstrap with the settings of version 3": {
    kind: "bootstrap",
    clusterId: "c1",
    settings: {
      ...settings,
      autoUpgrade: true,
      autoVoters: true,
      home: "eu",
      survive: "region",
      followers: 2,
      regionPatienceMs: 30_000,
      onHomeLost: "stale",
      nextRegion: "",
      givenUp: "",
      leftOut: "ap",
      ...added,
    },
    shardCount: 64,
  },
  "set-node-state of a node that returns": {
    kind: "set-node-state",
    node: one,
    state: "DRAINING",
    resting: true,
    reason,
    returns: true,
  },
  "automatic begin-split": { kind: "begin-split", shard: 300, at: 8192, reason, isAutomatic: true },
  "hand-over-shard from a hot node": {
    kind: "hand-over-shard",
    shard: 300,
    to: "n2",
    reason,
    relieves: true,
  },
  "change-settings of version 3": { kind: "change-settings", change: added },
  "create-namespace with the settings of version 3": {
    kind: "create-namespace",
    name: "users",
    config,
  },
  "leave-regions-out": { kind: "leave-regions-out", regions: "us, ap", reason },
  "move-memory": {
    kind: "move-memory",
    from: "users",
    to: "pages",
    bytes: 2 ** 33,
    expectVersions: [200, 201],
    reason,
  },
  "settle-newcomers": { kind: "settle-newcomers", nodes: [one] },
  "begin-merge": { kind: "begin-merge", at: 8192, reason },
  merge: { kind: "merge", items: [{ expect, lastSequence: sequence, time: 80_000 }] },
};

const usual = { expiresAt: 0, tags: [], graceMs: 0, sourceVersion: 0, insync: false };
const pages = { id: utf8("id"), footprint: 2 ** 24 };
const paged = { key: utf8("a"), value: utf8("head"), stamp: 2 ** 35, ...usual, pages };

const pagedGroup = {
  kind: "paged-group",
  namespace: 3,
  changes: [{ kind: "set", ...paged }],
  insync: false,
  dedupe: undefined,
  result: undefined,
  pages: [
    { kind: "write", key: utf8("page 1"), value: utf8("elements") },
    { kind: "edit", key: utf8("page 2"), edits: [{ at: 300, removed: 2, added: utf8("new") }] },
    { kind: "remove", key: utf8("page 3") },
  ],
};

const frame = { from: 5, to: 2 ** 33, allowance: 0.25 };
const head = { shard: 300, epoch, round: 2 };
const { heartbeat } = controlSamples.lease;
const args = [utf8("SET"), utf8("key"), utf8("value")];

/** By format and name; see formats.ts. */
export const thirdSamples = {
  command: Object.fromEntries(
    Object.entries(commands).map(([name, command]) => [
      name,
      { requestId: "request-1", basisIndex: 400, at: 1_700_000_000_000.25, by: "ada", command },
    ]),
  ),
  lease: {
    "heartbeat with the time of a released shard": {
      ...heartbeat,
      released: [{ shard: 300, epoch, operation: 4, lastSequence: sequence, time: 80_000 }],
      origins: [],
      raftTerm: 7,
    },
  },
  "namespace-config": { "with the settings of version 3": config },
  record: { "paged-group": pagedGroup },
  replication: {
    "numbered, with an answer": {
      ...frame,
      number: 300,
      answer: { first: 298, last: 299, exceptions: [0, 2] },
      messages: [{ kind: "ack", ...head, sequence, staged: 0, cursor: 70_000 }],
    },
    "chunk with a paged item": {
      ...frame,
      messages: [
        {
          kind: "chunk",
          ...head,
          at: sequence,
          from: 0,
          to: 70_000,
          time: 80_003,
          items: [{ namespace: 3, ...paged, version: sequence, writtenAt: 80_000, frequency: 1 }],
        },
      ],
    },
  },
  tables: {
    "with the settings of version 3": {
      records: [[sequence, 80_000, { ...recordSamples.record.config, config }]],
    },
  },
  forward: {
    "of a get": { epoch, request: requests.get, trace: utf8("trace") },
    "of a step that waits": {
      epoch,
      request: {
        kind: "step",
        namespace: "users",
        key: utf8("key"),
        call: utf8("call"),
        isRead: false,
        writeConcern: "insync",
        identity: { clientId: "client-1", requestSeq: 300, ackedUpTo: 299 },
        waitMs: 5000,
        waitedMs: 300,
      },
    },
  },
  reach: {
    "with its namespace": {
      positions: [{ shard: 300, sequence }],
      region: undefined,
      isAwaited: true,
      namespace: "users",
    },
  },
  "import-question": {
    commands: {
      kind: "commands",
      version: 3,
      key: utf8("key"),
      commands: [args],
      isRead: false,
      watched: [{ key: utf8("key"), mark: "1" }],
      written: [utf8("key")],
    },
    marks: { kind: "marks", keys: [utf8("key")] },
    item: { kind: "item", request: requests.get },
    scan: { kind: "scan", cursor: 300, count: 10, pattern: utf8("k*"), type: "hash" },
    delete: { kind: "delete", keys: [utf8("key")] },
  },
  "import-answer": {
    replies: { kind: "replies", isAborted: false, replies: [utf8("+OK\r\n")] },
    item: { kind: "item", reply: replies.loading },
    keys: { kind: "keys", cursor: 300, keys: [utf8("key")] },
    switched: { kind: "switched", configVersion: 200 },
    again: { kind: "again", reason },
    failed: { kind: "failed", code: "INVALID_ARGUMENT", message: reason },
  },
};
