// Samples of what cluster version 8 added: the older kinds with new fields and larger values.
import { utf8 } from "../../../src/base/bytes.js";
import { initialControlState } from "../../../src/core/control/commands/apply.js";
import { fourthSamples } from "./fourth.js";
import { recordSamples } from "./records.js";
import { secondSamples } from "./second.js";
import { requests } from "./service.js";
import { thirdSamples } from "./third.js";

const epoch = 2 ** 32 + 70;
const policy = fourthSamples.command["apply-policy"];
const miss = recordSamples.record["outcome of a miss"];
const step = thirdSamples.forward["of a step that waits"].request;

/** By format and name; see formats.ts. */
export const eighthSamples = {
  command: {
    "apply-policy with permitted deletions": {
      ...policy,
      command: { ...policy?.command, permittedDeletions: { namespaces: ["old"], users: ["bob"] } },
    },
  },
  "control-state": {
    "with a deleted user": {
      ...initialControlState,
      clusterVersion: 8,
      deletedUsers: [{ name: "bob", certificatesSince: 1_700_000_000 }],
    },
  },
  record: {
    "outcome with the fingerprint of a namespace": {
      ...miss,
      dedupe: { ...miss.dedupe, outcome: { ...miss.dedupe.outcome, fingerprint: 2 ** 34 + 70 } },
    },
    "group with a large result": {
      ...secondSamples.record["group without an answer"],
      result: new Uint8Array(4097),
    },
  },
  forward: {
    "of a delete for links only": { epoch, request: { ...requests.delete, linksOnly: true } },
    "of a local step": { epoch, request: { ...step, local: true } },
  },
  "step-call": {
    "with CLIENT NO-TOUCH": {
      version: 3,
      watched: [],
      isKept: false,
      work: { kind: "pipeline", commands: [[utf8("GET"), utf8("key")]] },
      isNoTouch: true,
    },
  },
};
