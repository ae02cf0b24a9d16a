// The records between the keys of an RDB file, including the auxiliary fields that only Holdfast
// writes. Redis and Valkey skip auxiliary fields that they do not know.

export const opcodes = {
  auxiliary: 250,
  expiresMs: 252,
  expiresSeconds: 253,
  database: 254,
  end: 255,
} as const;

/** Their values are JSON. */
export const auxFields = {
  /** An {@link ExportedNamespace}. */
  namespace: "holdfast-namespace",
  /** The next key's {@link ItemState}. */
  state: "holdfast-state",
  /** The next key's tags. Release 0.5.0 discards them unless this is the key's last field. */
  tags: "holdfast-tags",
  /** The key, in base64, of a write-behind delete in the current database. */
  unflushedDelete: "holdfast-unflushed-delete",
  /** The {@link ExportSummary}, after all keys. Release 0.5.0 wrote none. */
  summary: "holdfast-summary",
} as const;

/** `loaded`: a copy of data from elsewhere. `unflushed`: a change that its origin lacks. */
export type ItemState = "loaded" | "unflushed";

export type ExportSummary = {
  /** The Unix time in milliseconds as of which the oldest shard was exported. */
  readonly dataTime: number;
  /** Whether the cluster may have had namespaces that the user was not allowed to see. */
  readonly isLimitedByRoles: boolean;
};

export type ExportedNamespace = {
  readonly name: string;
  readonly database: number;
  /** Settings in command-line syntax. */
  readonly settings: Readonly<Record<string, string>>;
};
