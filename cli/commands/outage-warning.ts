// Warns an operator who sets `trusted_outage`, the longest outage after which cached items still
// count as fresh, to the one value that nodes cannot tell from the default of older namespaces.

import { initialNamespaceConfig } from "../../src/model/namespace-config.js";
import { parseDuration } from "../../src/model/quantity.js";
import type { Context } from "../context.js";

/** @param text the new value of the setting, if it is being set */
export function warnOfInheritedOutage(context: Context, namespace: string, text = ""): void {
  if (parseDuration(text) !== initialNamespaceConfig.trustedOutageMs) return;
  const problem = "trusted_outage=1m covers a stopped cluster, but not a hang or a lost quorum";
  context.note(`warning: ${namespace}: ${problem}; use another duration, such as 59s`);
}
