// The table of cases for get-or-load, which every complete client must pass. It also generates the
// table in docs/concepts/clients.md.

import { faultCases } from "./fault-cases.js";
import { loadCases } from "./load-cases.js";
import type { Case } from "./trial.js";

export const cases: readonly Case[] = [...loadCases, ...faultCases];
