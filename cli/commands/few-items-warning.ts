// Warns an operator who sets a small `max_items` that the limit is not exact. It is divided into
// shares across the cluster, and keys spread unevenly over them.

import type { NamespaceConfig } from "../../src/model/namespace-config.js";
import type { PolicyChange } from "../../src/model/policy.js";
import type { Context } from "../context.js";

const itemsPerShardMin = 10;

export async function warnOfFewItems(
  context: Context,
  name: string,
  { maxItems, oneSlot }: Pick<NamespaceConfig, "maxItems" | "oneSlot">,
): Promise<void> {
  if (maxItems === 0 || oneSlot) return;
  const { total } = (await context.client.admin.status()).shards;
  if (total === 1 || maxItems >= itemsPerShardMin * total) return;
  context.note(
    `max_items=${maxItems} of ${name} is divided among the nodes of ${total} shards, so the ` +
      "limit and the eviction order are approximate; for exact ones, create it with one_slot=true",
  );
}

/** The same warning for a change in a policy file. */
export async function warnOfChangedItemLimit(
  context: Context,
  { name, action, fields }: PolicyChange,
): Promise<void> {
  const values = new Map(fields.map((field) => [field.name, field.to]));
  const maxItems = Number(values.get("max_items"));
  if (!maxItems) return;
  const before = action === "update" ? await context.client.admin.namespace(name) : undefined;
  const oneSlot = (values.get("one_slot") ?? String(before?.config.oneSlot)) === "true";
  await warnOfFewItems(context, name, { maxItems, oneSlot });
}
