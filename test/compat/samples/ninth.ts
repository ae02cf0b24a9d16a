// Samples of what cluster version 9 added: new kinds, and the older ones with new fields.
import { SortedMap } from "../../../src/base/sorted-map.js";
import { initialControlState } from "../../../src/core/control/commands/apply.js";
import { controlSamples, member, register } from "./control.js";
import { fifthSamples } from "./fifth.js";
import { recordSamples } from "./records.js";
import { secondSamples } from "./second.js";

const head = { shard: 300, epoch: 2 ** 32 + 70, round: 2 };
const sequence = 5 * 2 ** 32 + 900;
const [one, two] = [member("n1", 5), member("n2", 2 ** 33)];
const { change } = (secondSamples.command["change-settings"]?.command ?? {}) as { change?: object };

const commands = {
  "change-settings with auto_verify": {
    kind: "change-settings",
    change: { ...change, autoVerify: false },
  },
  "note-request of a repair": {
    kind: "note-request",
    reason: "repair shard 300 on n2",
    repair: { shard: 300, node: "n2" },
  },
  activate: {
    kind: "activate",
    node: one,
    copies: [{ shard: 300, lo: 0, hi: 8192, last: sequence, alone: true }],
  },
  "settle-returns": { kind: "settle-returns", returned: [one], missing: [two] },
  "miss-flush": { kind: "miss-flush", name: "users" },
  "dismiss-flush": { kind: "dismiss-flush", name: "users", through: 400 },
  "dismiss-flush of all": { kind: "dismiss-flush", name: "users", through: undefined },
};

const { kind: _, node: id, ...registration } = register;
const returnedNode = {
  ...{ id, incarnation: 5, ...registration, state: "ACTIVE", provesPredecessorDead: true },
  checkpoint: { writer: 4, registeredAt: 1_700_000_000_000.25, blockedMs: 1500.5 },
  ...{ hasReturned: true, isAwaited: true, resting: false, drained: false },
};

const config = fifthSamples["namespace-config"]["with the settings of version 5"];
const namespace = { id: 3, name: "users", version: 200, effectiveVersion: 200, generation: 1 };

const digest = { hash: 0xfedc_ba98, namespace: 3, digest: 70_000 };
const messages = {
  check: {
    ...{ kind: "check", ...head, id: 7, at: sequence },
    ...{ from: 0, to: 70_000, seed: 0xfedc_ba98, checksum: 300 },
  },
  "check-result that matches": { kind: "check-result", ...head, id: 7, to: 70_000 },
  "check-result with digests": {
    ...{ kind: "check-result", ...head, id: 7, to: 70_000 },
    digests: [{ ...digest, isProtected: true, isDamaged: false }],
  },
  rebuild: { kind: "rebuild", ...head },
};

const miss = recordSamples.record["outcome of a miss"];
const records = {
  "settle-flushes": { kind: "settle-flushes", namespace: 3 },
  "outcome of a deleted copy": {
    ...miss,
    dedupe: { ...miss.dedupe, outcome: { ...miss.dedupe.outcome, status: "COPY_DELETED" } },
  },
};
const history = [
  { ...recordSamples.record.config, config },
  { kind: "invalidate-namespace", namespace: 3 },
  ...Object.values(records),
];
const positions = controlSamples.lease["position-answer"];

/** By format and name; see formats.ts. */
export const ninthSamples = {
  command: Object.fromEntries(
    Object.entries(commands).map(([name, command]) => [
      name,
      { requestId: "request-1", basisIndex: 400, at: 1_700_000_000_000.25, by: "ada", command },
    ]),
  ),
  "control-state": {
    "with a returned node and a missed flush": {
      ...initialControlState,
      clusterVersion: 9,
      nodes: new Map([[id, returnedNode]]),
      namespaces: SortedMap.of([["users", { ...namespace, config, missedFlushAt: 400 }]]),
    },
  },
  lease: {
    "position-answer of a restored replica": {
      ...positions,
      answers: positions.answers.map((answer) => ({ ...answer, isRestored: true })),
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
    "with settled flushes and a deleted copy": {
      records: history.map((record, at) => [sequence + at, 80_000 + at, record]),
    },
  },
};
