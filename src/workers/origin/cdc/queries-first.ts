// Invalidates cached query results before the other items that the same database change affects. A
// loader may read through a cached ORM, so a mapped item that is invalidated before the queries
// could be loaded again from an old result.

import { within } from "../../../sdk/load/deadlines.js";

/** After this long, mapped items are also sent early, so that a slow shard delays no others. */
const delayMsMax = 500;

export async function afterQueries(
  queries: Promise<unknown>,
  sendMapped: () => Promise<void>,
): Promise<void> {
  const isDone = await within(
    delayMsMax,
    queries.then(() => true),
  );
  if (!isDone) await Promise.all([queries, sendMapped()]);
  await sendMapped();
}
