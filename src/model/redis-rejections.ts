// Why Holdfast rejects a request that Redis would have served. Cache libraries hide such errors, so
// nodes count them, and `cachectl status` and the console show them with these remedies.

export const rejectionRemedies = {
  cross_slot: "give the keys a common {tag}, or use a single-slot database; see cachectl status",
  limit: "split the request, or raise the namespace setting that the node's log names",
  timeout: "a long script or command timed out; make it smaller, or run fewer at once",
  unsupported: "see the node's log for the command, and docs/reference/redis-compatibility.md",
} as const;

export type RejectionReason = keyof typeof rejectionRemedies;

type Namespaces = readonly {
  readonly name: string;
  readonly config: { readonly redisDb: number };
}[];

/** The lowest database whose number and default name are both unused. */
export function freeDatabase(namespaces: Namespaces): number {
  const taken = new Set(namespaces.flatMap(({ name, config }) => [name, `db${config.redisDb}`]));
  let database = 1;
  while (taken.has(`db${database}`)) database++;
  return database;
}

/**
 * How to get a single-slot database. It is a new one, since `one_slot` cannot change in a database
 * that has keys.
 * @param baseUrl the client's URL without a database number, if it is known
 */
export function oneSlotAdvice(database: number, baseUrl: string | undefined): string {
  const command = `cachectl namespace create db${database} redis_db=${database} one_slot=true`;
  const where = baseUrl ? `at ${baseUrl}/${database}` : database;
  const use = `connect to the new, empty database ${where}`;
  return `run \`${command}\` (add --queue only for a job queue), and ${use}`;
}

/** A newer node may report other reasons. @param namespaces undefined if they are unknown */
export function remedyFor(reason: string, namespaces?: Namespaces, baseUrl?: string): string {
  if (reason === "cross_slot" && namespaces !== undefined) {
    return `give the keys a common {tag}, or ${oneSlotAdvice(freeDatabase(namespaces), baseUrl)}`;
  }
  return Object.hasOwn(rejectionRemedies, reason)
    ? rejectionRemedies[reason as RejectionReason]
    : "see the node's log";
}
