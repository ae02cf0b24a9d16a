// Asks an interactive user before a command removes items that may exist nowhere else.

import { isUnevictable, isVolatile } from "../src/model/namespace-config.js";
import type { Context } from "./context.js";
import { countText } from "./output/table.js";

/**
 * Scripts continue without a prompt, and without any further request.
 * @throws {UsageError} when the user declines
 */
export async function confirmRemoval(
  context: Context,
  action: "Delete" | "Flush",
  name: string,
): Promise<void> {
  if (context.terminal.ask === undefined) return;
  const { admin } = context.client;
  const [{ config }, { stats, silentNodes }, { shards, recovering }] = await context.withProgress(
    `counting the items of namespace ${name}`,
    Promise.all([admin.namespace(name), admin.namespaceStats({ name }), admin.status()]),
  );
  const { items = 0, unflushed = 0 } = stats[0] ?? {};
  const isWriteBehind = config.writePolicy === "write_behind";
  const isPartial =
    silentNodes.length > 0 ||
    shards.serving < shards.total ||
    recovering.some((one) => one.name === name && !one.locksOnly);
  const contents: string[] = [];
  if (isUnevictable(config) && (items > 0 || isPartial)) {
    const count = countText(items, config.durable ? "durable item" : "unevictable item");
    contents.push(isVolatile(config.eviction) ? `up to ${count}` : count);
  }
  if (unflushed > 0 || (isWriteBehind && isPartial)) {
    const count = countText(unflushed, "unflushed change");
    contents.push(
      `${count}, which will ${action === "Delete" ? "never" : "still"} reach the origin`,
    );
  }
  if (contents.length === 0) return;
  const caveat = isPartial ? " Unavailable shards may have more." : "";
  await context.confirm(`Namespace ${name} has ${contents.join(" and ")}.${caveat} ${action} it?`);
}
