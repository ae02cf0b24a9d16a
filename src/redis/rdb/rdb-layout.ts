// The records between the keys of an RDB file, including the auxiliary fields that only Holdfast
// writes. Redis and Valkey skip auxiliary fields that they do not know.

export const opcodes = {
  auxiliary: 250,
  expiresMs: 252,
  expiresSeconds: 253,
  database: 254,
  end: 255,
} as const;

/** Their values are JSON: an {@link ExportedNamespace}, and the tags of the next key. */
export const auxFields = { namespace: "holdfast-namespace", tags: "holdfast-tags" } as const;

export type ExportedNamespace = {
  readonly name: string;
  readonly database: number;
  /** Settings in command-line syntax. */
  readonly settings: Readonly<Record<string, string>>;
};
