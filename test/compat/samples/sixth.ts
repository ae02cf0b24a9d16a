// Samples of what cluster version 6 added: new kinds, and the older ones with new fields.
import { utf8 } from "../../../src/base/bytes.js";
import { fifthSamples } from "./fifth.js";
import { recordSamples } from "./records.js";
import { secondSamples } from "./second.js";
import { replies, requests, serviceSamples } from "./service.js";
import { thirdSamples } from "./third.js";

const epoch = 2 ** 32 + 70;
const sequence = 5 * 2 ** 32 + 900;
const round = { id: 2 ** 40 + 3, lifetimeMs: 5000 };
const identity = { clientId: "client-1", requestSeq: 300, ackedUpTo: 299, fingerprint: 70_000 };

const commands = {
  "note-request": { kind: "note-request", reason: "transfer leadership to n2" },
};

const dirty = {
  ...secondSamples.record.dirty,
  pending: {
    deletedAt: sequence - 2,
    columns: [
      { name: "seen", version: 0, json: undefined },
      { name: "credit", version: sequence - 1, json: "12" },
    ],
    partialId: 7,
    needsReload: true,
  },
};
const config = {
  ...recordSamples.record.config,
  config: fifthSamples["namespace-config"]["with the settings of version 5"],
};

const forwarded = {
  "of a set with a fingerprint": { ...requests.set, identity },
  "of a delete of a copy": { ...requests.delete, copyOnly: true, ifFlushed: true },
  "of an invalidation in a round": { ...requests.invalidate, round },
  "of a load of a base row": { ...requests.load, needsBase: true },
  "of a derived fill": { ...requests.fill, derived: true, fromOrigin: true },
  "of a step that holds its key": {
    ...thirdSamples.forward["of a step that waits"].request,
    hold: { owner: "n1-5/3", action: "prepare-delete" },
  },
  "of a write-behind row": {
    ...{ kind: "behind", namespace: "users", key: utf8("key"), ttl: 60_000, mapping: "row" },
    change: { kind: "set", value: utf8('{"seen":1}'), condition: { kind: "none" } },
    ...{ writeConcern: "insync", identity },
  },
};
const invalidation = serviceSamples.invalidate["two shards"];

/** By format and name; see formats.ts. */
export const sixthSamples = {
  command: Object.fromEntries(
    Object.entries(commands).map(([name, command]) => [
      name,
      { requestId: "request-1", basisIndex: 400, at: 1_700_000_000_000.25, by: "ada", command },
    ]),
  ),
  lease: {
    "heartbeat with a bad disk": {
      ...fifthSamples.lease["heartbeat with free memory"],
      hasBadDisk: true,
    },
  },
  record: { "dirty with pending columns": dirty },
  tables: {
    "with pending columns": {
      records: [config, dirty].map((record, at) => [sequence + at, 80_000 + at, record]),
    },
  },
  forward: Object.fromEntries(
    Object.entries(forwarded).map(([name, request]) => [name, { epoch, request }]),
  ),
  "forward-answer": {
    "of a partial row": { ok: true, reply: { ...replies.hit, partialId: "300/7" } },
  },
  invalidate: {
    "in a round": { ...invalidation, request: { ...invalidation.request, round }, closed: [1, 2] },
  },
  "rounds-closed": { "two rounds": [round.id, round.id + 1] },
  status: {
    "with cold starts": {
      ...fifthSamples.status["with problems"],
      coldStarts: [{ shard: 300, inMs: 20_000 }],
    },
  },
};
