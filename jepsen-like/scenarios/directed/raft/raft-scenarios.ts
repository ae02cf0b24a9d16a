// The list of all scripted scenarios for Raft (PROTOCOL §3).

import { startFlagScenarios } from "../cluster/start-flags.js";
import type { Directed } from "../directed.js";
import { commitScenarios } from "./raft-commits.js";
import { memberScenarios } from "./raft-members.js";
import { olderDiskScenarios } from "./raft-older-disks.js";
import { voteScenarios } from "./raft-votes.js";

export const raftScenarios: readonly Directed[] = [
  ...voteScenarios,
  ...olderDiskScenarios,
  ...memberScenarios,
  ...commitScenarios,
  ...startFlagScenarios,
];
