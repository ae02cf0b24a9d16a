// Shows who uses tokens, for `cachectl user list` and `user revoke`.

import { CacheError } from "../../src/model/cache-error.js";
import type { TokenUsesView, TokenUseView } from "../../src/sdk/index.js";
import type { Context } from "../context.js";
import { table, timeText } from "../output/table.js";

/** Undefined if the node cannot tell, which must not prevent a revocation. */
export async function fetchTokenUses(
  context: Context,
  tokens?: readonly string[],
): Promise<TokenUsesView | undefined> {
  try {
    const pending = context.client.admin.users.tokenUses();
    const { uses, silentNodes } = await context.withProgress("fetching token uses", pending);
    return { uses: uses.filter(({ token }) => tokens?.includes(token) ?? true), silentNodes };
  } catch (error) {
    if (error instanceof CacheError) return undefined;
    throw error;
  }
}

/** A summary of one token's use; empty if none is known. */
export function useSummary(uses: readonly TokenUseView[]): string {
  if (uses.length === 0) return "";
  const connections = uses.reduce((sum, one) => sum + one.connections, 0);
  if (connections > 0) return ` (${connections} connected)`;
  return ` (last login ${timeText(Math.max(...uses.map((one) => one.lastLoginAt ?? 0)))})`;
}

export function usesText(view: TokenUsesView | undefined): string {
  if (view === undefined) return "the cluster did not report who uses these tokens";
  const heads = ["TOKEN", "HOST", "CONNECTIONS", "LAST LOGIN"].map((head) => ({ head }));
  const rows = view.uses.map(({ token, host, connections, lastLoginAt }) => {
    return [token, host, String(connections), lastLoginAt ? timeText(lastLoginAt) : "–"];
  });
  const unused = "no client has used these tokens since the nodes started";
  return `${rows.length === 0 ? unused : table(heads, rows)}${silenceNote(view)}`;
}

export function silenceNote(view: TokenUsesView | undefined): string {
  if (!view?.silentNodes.length) return "";
  return `\nthe clients of ${view.silentNodes.join(", ")} are not counted: no response`;
}
