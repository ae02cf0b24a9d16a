// The deliberate breaks of the latest release's interfaces. Empty this list after a release.

export type Removal = {
  /** Text that the upgrade notes of the coming release must contain. */
  readonly step: string;
  /** The lines that are gone, by their file in interfaces/. Some interfaces have no snapshot. */
  readonly lines?: Readonly<Record<string, readonly string[]>>;
};

export const removals: readonly Removal[] = [
  {
    step: "graceMs",
    lines: { "sdk.txt": ["LoadOptions.graceMs?: number", "SetOptions.graceMs?: number"] },
  },
  { step: "attemptsMax", lines: { "sdk.txt": ["ConnectOptions.attemptsMax?: number"] } },
  {
    step: "lock(key, options, work)",
    lines: {
      "sdk.txt": [
        "NamespaceClient.lock(2): LockOptions",
        "NamespaceClient.lock(3): (held: Held) => Result | Promise<Result>",
      ],
    },
  },
  {
    // These fields are always present now, which breaks code that builds such results.
    step: "ClusterStatus",
    lines: {
      "sdk.txt": [
        "ClusterStatus.asOf: undefined",
        "ClusterStatus.copies: null",
        "ClusterStatus.delays?: readonly NodeDelays[]",
        "ClusterStatus.itemBytes?: null",
        "ClusterStatus.itemBytes?: number",
        "NamespaceStatsView.unflushed?: number",
      ],
    },
  },
  { step: "failover --force", lines: { "cachectl.txt": ["cachectl shard failover --force"] } },
  { step: "A gRPC `Invalidate` without keys, tags or `scope`" },
  { step: "may change at most 16,384 keys" },
  { step: "A typed duration needs a unit" },
  {
    step: "error.results",
    lines: { "sdk.txt": ["NamespaceClient.setMany(): Promise<(CacheError | SetResult)[]>"] },
  },
  { step: "reject unknown options" },
  { step: "duration strings need a unit" },
  { step: "`json()` rejects" },
  { step: "`touch` without a TTL" },
  { step: "`rateLimit` without a `name`" },
  {
    // An internal method, whose result has gained a field.
    step: "`cachectl invalidate --all-namespaces` prints",
    lines: {
      "sdk.txt": [
        "AdminClient.namespaceNames(): Promise<{ names: string[]; unwritable: string[]; }>",
      ],
    },
  },
  {
    step: "The type `Role`",
    lines: {
      "sdk.txt": [
        "PolicyUser.grants: readonly Flat<{ readonly role: 'reader' | 'writer' | 'operator' | " +
          "'admin'; readonly namespaces: string; } & {}>[]",
      ],
    },
  },
  { step: "needs TLS or `--insecure`" },
  { step: "cached(client, query)" },
  { step: "Drizzle" },
  { step: "holdfast_namespace_" },
];
