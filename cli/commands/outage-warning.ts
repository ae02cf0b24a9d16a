// Warns an operator who sets a namespace's `trusted_outage` to exactly one minute. Nodes take that
// for the default of older releases, and then apply it only to a stopped cluster, not to a hang.

import { initialNamespaceConfig } from "../../src/model/namespace-config.js";
import { parseDuration } from "../../src/model/quantity.js";
import type { Context } from "../context.js";

/** @param text the new value of the setting, if it is being set */
export function warnOfInheritedOutage(context: Context, namespace: string, text = ""): void {
  if (parseDuration(text) !== initialNamespaceConfig.trustedOutageMs) return;
  const problem = "trusted_outage=1m covers a stopped cluster, but not a hang or a lost quorum";
  context.note(`warning: ${namespace}: ${problem}; use another duration, such as 59s`);
}
