// Raises the default namespace's memory limit as more nodes join a new cluster. The limit was
// reduced to fit the nodes that were present when the shards were first placed.

import { defaultNamespaceName, initialNamespaceConfig } from "../../../model/namespace-config.js";
import { defaultBudget } from "../commands/budget.js";
import type { ControlState, NodeRecord } from "../state/control-state.js";
import type { ProposalTracker } from "./proposals.js";

const topic = "first-budget";

/** Raises the first namespace's budget as far as the nodes allow, unless an operator has set it. */
export function planDefaultBudget(state: ControlState, proposals: ProposalTracker): void {
  const first = state.namespaces.get(defaultNamespaceName);
  if (first === undefined || proposals.isTopicBusy(topic)) return;
  const { config, name, version } = first;
  // Applying the change would resize an automatic limit again, without end.
  if (config.maxBytesPct > 0) return;
  if (config.maxBytes >= initialNamespaceConfig.maxBytes || !wasClamped(state)) return;
  const maxBytes = defaultBudget(state, initialNamespaceConfig.maxBytes);
  if (maxBytes === undefined || maxBytes <= config.maxBytes) return;
  const next = { ...config, maxBytes };
  const command = { kind: "set-namespace", name, config: next, expectVersion: version } as const;
  proposals.propose(command, { shards: [], nodes: [], topic });
}

/**
 * Whether the budget is exactly what fits without the latest nodes. Nothing else in the state
 * distinguishes a reduced budget from an explicit one.
 */
function wasClamped(state: ControlState): boolean {
  const { maxBytes } = state.namespaces.get(defaultNamespaceName)?.config ?? initialNamespaceConfig;
  const nodes: NodeRecord[] = [...state.nodes.values()]
    .filter((node) => node.state === "ACTIVE")
    .sort((a, b) => a.incarnation - b.incarnation);
  for (let count = nodes.length - 1; count > 0; count--) {
    const present = new Map(nodes.slice(0, count).map((node) => [node.id, node]));
    const basis = { ...state, nodes: present };
    if (defaultBudget(basis, initialNamespaceConfig.maxBytes) === maxBytes) return true;
  }
  return false;
}
