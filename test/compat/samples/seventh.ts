// Samples of what cluster version 7 added: the older kinds with new fields and statuses.
import { controlSamples } from "./control.js";
import { recordSamples } from "./records.js";
import { replies, requests } from "./service.js";
import { sixthSamples } from "./sixth.js";

const epoch = 2 ** 32 + 70;
const identity = { clientId: "client-1", requestSeq: 300, ackedUpTo: 299, fingerprint: 70_000 };

const commands = {
  "effective and flushed": {
    kind: "effective",
    items: [{ namespace: 3, version: 200 }],
    isFlushed: true,
  },
  "report-stale of a promotion": {
    kind: "report-stale",
    shard: 300,
    epoch,
    namespaces: ["sessions"],
    items: 1000,
    isPromotion: true,
  },
};

const forwarded = {
  "of a delete with an identity": { ...requests.delete, identity },
  "of a claim": { ...requests.delete, identity, claim: { token: 2 ** 40, ifVersion: 900 } },
  "of an invalidation of copies": { ...requests.invalidate, copyOnly: true },
};

const responses = {
  "of a granted claim": { ...replies.deleted, claim: { kind: "granted" } },
  "of a taken claim": { ...replies.deleted, claim: { kind: "taken" } },
  "of a mismatch": { ...replies.deleted, claim: { kind: "mismatch", version: 900 } },
  "of a merged row": { ...replies.hit, columnState: "merged" },
};

function outcome(status: string) {
  const record = recordSamples.record["outcome of a miss"];
  return { ...record, dedupe: { ...record.dedupe, outcome: { status, value: 1, expiresAt: 0 } } };
}

const invalidation = sixthSamples.invalidate["in a round"];

/** By format and name; see formats.ts. */
export const seventhSamples = {
  command: Object.fromEntries(
    Object.entries(commands).map(([name, command]) => [
      name,
      { requestId: "request-1", basisIndex: 400, at: 1_700_000_000_000.25, by: "ada", command },
    ]),
  ),
  lease: {
    "heartbeat with unflushed changes": {
      ...sixthSamples.lease["heartbeat with a bad disk"],
      reports: controlSamples.lease.heartbeat.reports.map((one) => ({ ...one, hasDirty: true })),
    },
  },
  record: { "outcome of a delete": outcome("DELETED"), "outcome of a claim": outcome("CLAIMED") },
  forward: Object.fromEntries(
    Object.entries(forwarded).map(([name, request]) => [name, { epoch, request }]),
  ),
  "forward-answer": Object.fromEntries(
    Object.entries(responses).map(([name, reply]) => [name, { ok: true, reply }]),
  ),
  invalidate: {
    "of copies": { ...invalidation, request: { ...invalidation.request, copyOnly: true } },
  },
  status: {
    "with warnings": { ...sixthSamples.status["with cold starts"], warnings: ["slow disk"] },
  },
};
