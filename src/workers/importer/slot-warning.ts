// Warns before an import if the applications of a standalone source may need single-slot databases,
// since `one_slot` cannot change once keys have been copied.

import type { CacheClient } from "../../sdk/cache-client.js";
import { type DatabaseChoice, namespaceOf } from "./databases.js";
import { type OldServerOptions, sourceAddressOf } from "./source-address.js";
import { SourceCatalog } from "./source-catalog.js";

/** Commands that are often given several keys, which the proxy port needs in one slot. */
const multiKeyCommands = new Set(
  [
    "eval evalsha eval_ro evalsha_ro watch msetnx bitop pfmerge lcs",
    "rpoplpush brpoplpush lmove blmove blpop brpop lmpop blmpop",
    "smove sinter sintercard sinterstore sunion sunionstore sdiff sdiffstore",
    "zinter zintercard zinterstore zunion zunionstore zdiff zdiffstore zrangestore",
    "zmpop bzmpop bzpopmin bzpopmax geosearchstore",
  ].flatMap((line) => line.split(" ")),
);

export async function slotWarning(
  cache: CacheClient,
  source: OldServerOptions & DatabaseChoice,
): Promise<string | undefined> {
  const address = sourceAddressOf(source);
  const catalog = new SourceCatalog(address);
  try {
    const used = (await catalog.standaloneCommands()).filter((name) => multiKeyCommands.has(name));
    if (used.length === 0) return undefined;
    const databases =
      source.databases ??
      (address.database === undefined ? await catalog.listNonEmpty() : [address.database]);
    // The database of an idle job queue is empty.
    const fixes = await fixesFor(cache, databases.length > 0 ? databases : [0], source.namespace);
    if (fixes.length === 0) return undefined;
    return (
      `the source has run ${used.sort().join(", ").toUpperCase()}. In a sharded database, such ` +
      "commands fail with CROSSSLOT if they combine keys without a common {tag}. If yours do, " +
      `stop the import, empty its targets, and run ${fixes.join(" and ")}; ` +
      "see docs/guides/migrate-from-redis.md"
    );
  } catch {
    // A failure of this advisory check must not fail the import.
    return undefined;
  } finally {
    catalog.close();
  }
}

/** A command for each target that is sharded, or that the import will create sharded. */
async function fixesFor(
  { admin }: CacheClient,
  databases: readonly number[],
  named: string | undefined,
): Promise<string[]> {
  const [views, { oneSlotDatabases }] = await Promise.all([admin.namespaces(), admin.cluster()]);
  return databases.flatMap((database) => {
    const view = named ? views.find(({ name }) => name === named) : namespaceOf(views, database);
    if (view?.config.oneSlot ?? oneSlotDatabases) return [];
    return `\`cachectl namespace set ${view?.name ?? named ?? `db${database}`} one_slot=true\``;
  });
}
