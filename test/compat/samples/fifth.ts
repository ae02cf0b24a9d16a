// Samples of what cluster version 5 added: new kinds, and the older ones with new fields.
import { utf8 } from "../../../src/base/bytes.js";
import { member } from "./control.js";
import { fourthSamples } from "./fourth.js";
import { recordSamples } from "./records.js";
import { secondSamples } from "./second.js";
import { serviceSamples } from "./service.js";

const epoch = 2 ** 32 + 70;
const sequence = 5 * 2 ** 32 + 900;
const { namespace } = recordSamples.record.config;

const config = {
  ...fourthSamples["namespace-config"]["with the settings of version 4"],
  link: "net-deletes",
};
const link = { clusterId: "c2", name: "us", address: "10.1.0.1:7401", namespaces: ["users"] };
const offer = {
  ...{ shard: 300, since: epoch, last: sequence, isWhole: false, lacking: [3] },
  ...{ isIntact: false, isFailed: false, isOverdue: true },
  ...{ isComparisonOver: true, problem: "a segment is damaged" },
};

const commands = {
  "change-settings of version 5": { kind: "change-settings", change: { redisEvents: "cluster" } },
  "set-namespace by CONFIG SET": {
    kind: "set-namespace",
    name: "users",
    config,
    isConfigSet: true,
  },
  "offer of a damaged journal": { kind: "offer", by: member("n1", 5), items: [offer] },
  "add-links": { kind: "add-links", names: ["us", "ap"] },
  "remove-link": { kind: "remove-link", name: "ap" },
  "put-incoming-link": { kind: "put-incoming-link", link, replaces: ["c0"] },
};

const records = {
  link: {
    ...{ kind: "link", name: "users", soft: false, keys: [utf8("ada")], tags: ["org:7"] },
    retainedBytes: 2 ** 20,
  },
  "link-positions": {
    kind: "link-positions",
    positions: [{ link: "us", sequence, held: [{ namespace: "orders", sequence: 800 }] }],
  },
  "link-gap": { kind: "link-gap", namespace, isVolatile: true, isSoft: false },
  "soft link-gap": { kind: "link-gap", namespace, isVolatile: false, isSoft: true },
};
const history = [{ ...recordSamples.record.config, config }, ...Object.values(records)];
const invalidation = serviceSamples.invalidate["two shards"];

/** By format and name; see formats.ts. */
export const fifthSamples = {
  command: Object.fromEntries(
    Object.entries(commands).map(([name, command]) => [
      name,
      { requestId: "request-1", basisIndex: 400, at: 1_700_000_000_000.25, by: "ada", command },
    ]),
  ),
  lease: {
    "heartbeat with free memory": {
      ...secondSamples.lease["heartbeat with loads"],
      memory: { freeBytes: 2 ** 33, shards: [{ shard: 300, bytes: 9000, hasUnevictable: true }] },
    },
  },
  "namespace-config": { "with the settings of version 5": config },
  record: records,
  tables: {
    "with link state": {
      records: history.map((record, at) => [sequence + at, 80_000 + at, record]),
    },
  },
  invalidate: {
    "that is a barrier": { ...invalidation, isBarrier: true },
    "after a gap": { ...invalidation, request: { ...invalidation.request, local: "gap" } },
  },
  "invalidate-answer": {
    "of every outcome": [
      { sequence, achieved: 2, isDelivered: true },
      { sequence: sequence + 1, achieved: 1, isDelivered: false },
      "refused",
      "indeterminate",
    ],
  },
  status: {
    "with problems": {
      ...serviceSamples.status["leader"],
      delays: { eventLoopMs: 30, queueMs: 200, replicationMs: 4, isShedding: true },
      disk: { problem: "the disk is full", setAside: [{ path: "set-aside/1", bytes: 2 ** 33 }] },
      links: [{ name: "us", isIncoming: true, lagMs: 40_000, error: "timed out" }],
    },
  },
  run: {
    "of a read and a write": {
      ...{ namespace: "users", clientId: "n1-5", ackedUpTo: 300 },
      commands: [
        { epoch, requestSeq: 0, request: utf8("*2\r\n$3\r\nGET\r\n$1\r\na\r\n") },
        { epoch, requestSeq: 301, request: utf8("*2\r\n$4\r\nINCR\r\n$1\r\na\r\n") },
      ],
    },
  },
};
