// Samples of what cluster version 10 added: new kinds, and the older ones with new fields.
import { SortedMap } from "../../../src/base/sorted-map.js";
import { initialControlState } from "../../../src/core/control/commands/apply.js";
import { controlSamples, member } from "./control.js";
import { fifthSamples } from "./fifth.js";
import { recordSamples } from "./records.js";
import { replies, requests } from "./service.js";
import { seventhSamples } from "./seventh.js";
import { sixthSamples } from "./sixth.js";

const shard = 300;
const epoch = 2 ** 32 + 70;
const sequence = 5 * 2 ** 32 + 900;
const expect = { shard, epoch, configVersion: epoch + 1 };
const [one, two] = [member("n1", 5), member("n2", 2 ** 33)];
const slots = [{ lo: 256, hi: 511 }];
const promoted = { kept: 7000, dropped: 3 };
const jobs = [
  { kind: "cdc", name: "users" },
  { kind: "purge", name: "edge", user: "shop" },
];

const commands = {
  "failover to a final checkpoint": {
    kind: "failover",
    fence: one,
    items: [{ expect, to: two, cold: false, keptThrough: sequence, isFinal: true }],
    reason: "no heartbeat",
  },
  "end-standby": { kind: "end-standby", shard, since: 400, by: one },
  "promote-standby": {
    kind: "promote-standby",
    by: two,
    items: [{ expect, keptThrough: sequence, notedThrough: sequence + 5 }],
  },
  "report-promotion": { kind: "report-promotion", shard, epoch, items: promoted },
  "report-import-loss": { kind: "report-import-loss", name: "users", slots },
  "accept-import-loss": { kind: "accept-import-loss", name: "users", through: 400 },
  "register-jobs": { kind: "register-jobs", jobs },
  "forget-jobs": { kind: "forget-jobs", jobKind: "purge", names: ["edge"] },
};

const shardWithStandby = {
  ...{ id: 0, slots: { lo: 0, hi: 16_383 }, epoch, ordinal: 5, configVersion: epoch + 1 },
  ...{ primary: one, takeover: "fenced", beginning: "kept", coldEpoch: 1 },
  ...{ backups: [], joining: [], inSync: [one], pendingOp: undefined },
  standby: { member: two, keeper: member("n3", 7), since: 400 },
  fromStandby: { epoch, notedThrough: sequence },
};

const config = fifthSamples["namespace-config"]["with the settings of version 5"];
const namespace = { id: 3, name: "users", version: 200, effectiveVersion: 200, generation: 1 };

const records = {
  "distrust-expiring": { kind: "distrust-expiring", namespaces: [3] },
  "link of a write": { ...fifthSamples.record.link, kind: "link-cause", cause: "write" },
  "link that is local": { ...fifthSamples.record.link, kind: "link-cause", cause: "local" },
};
const history = [{ ...recordSamples.record.config, config }, ...Object.values(records)];

const forwarded = {
  "of a nested load": { ...requests.load, depth: 2 },
  "of a pause": { ...requests.load, permit: { action: "pause", lease: sequence } },
  "of a repeat": { ...requests.delete, local: "repeat" },
  "of the repeat of a write": { ...requests.delete, local: "write-repeat" },
};
const leased = replies["miss with a lease"];
const invalidation = sixthSamples.invalidate["in a round"];
const positions = controlSamples.lease["position-answer"];

/** By format and name; see formats.ts. */
export const tenthSamples = {
  command: Object.fromEntries(
    Object.entries(commands).map(([name, command]) => [
      name,
      { requestId: "request-1", basisIndex: 400, at: 1_700_000_000_000.25, by: "ada", command },
    ]),
  ),
  "control-state": {
    "with a standby, a loss during an import and jobs": {
      ...initialControlState,
      clusterVersion: 10,
      settings: { ...initialControlState.settings, jobs },
      shards: [shardWithStandby],
      namespaces: SortedMap.of([
        ["users", { ...namespace, config, importLoss: { at: 400, slots } }],
      ]),
    },
  },
  lease: {
    "heartbeat with a silent backup": {
      ...seventhSamples.lease["heartbeat with unflushed changes"],
      silentBackups: [{ node: "n2", forMs: 3000 }],
      hasFailedVerification: true,
    },
    "position-answer of a final checkpoint": {
      ...positions,
      answers: positions.answers.map((answer) => ({ ...answer, isFinal: true })),
    },
    "takeover-request": {
      kind: "takeover-request",
      index: 500,
      items: [{ shard, since: 400, isLastResort: true }],
    },
  },
  record: records,
  tables: {
    "with an outage and the causes of links": {
      records: history.map((record, at) => [sequence + at, 80_000 + at, record]),
    },
  },
  forward: Object.fromEntries(
    Object.entries(forwarded).map(([name, request]) => [name, { epoch, request }]),
  ),
  "forward-answer": {
    "of a lease that can pause": {
      ok: true,
      reply: { ...leased, lease: { ...leased.lease, isPausable: true } },
    },
  },
  invalidate: {
    "that is a repeat": { ...invalidation, request: { ...invalidation.request, local: "repeat" } },
  },
  status: {
    "with an awaited node": {
      ...seventhSamples.status["with warnings"],
      returns: [{ node: "n2", inMs: 20_000, deferredFor: [shard] }],
    },
  },
};
