// A snapshot of the mapped tables' schema: which relations hold their rows and which columns are
// replicated. A schema change alters how the WAL must be interpreted (PROTOCOL §14).

/** A table that stores a mapped table's rows: the table itself, a partition or a child table. */
export type TableRelation = {
  /** The table's OID. */
  readonly oid: string;
  /** The name in SQL syntax. */
  readonly name: string;
  /** `pg_class.relkind`: r = table, f = foreign table, v = view. */
  readonly kind: string;
  /** Whether its changes appear in the WAL. False for UNLOGGED tables. */
  readonly isLogged: boolean;
  /** The OID under which its changes are published; null means that they are not published. */
  readonly loggedAs: string | null;
  /** Whether the publication leaves out some rows. */
  readonly isFiltered: boolean;
  /** The columns whose old values appear in the WAL; null means all. */
  readonly identity: readonly string[] | null;
  /** Changes when the table is rewritten in a way that the WAL may not record. */
  readonly file: string | null;
  /** Changes whenever the table is detached from its parent, even briefly. */
  readonly joined: string | null;
};

export type SchemaSnapshot = {
  readonly schema: string;
  readonly table: string;
  /** Null means that there is no such table. */
  readonly oid: string | null;
  readonly columns: readonly string[];
  /** The columns of the primary key, each with how its values are compared; null means unknown. */
  readonly key: readonly { readonly name: string; readonly kind: string | null }[];
  /** Changes with anything that can alter the representation of all rows. */
  readonly shape: string;
  /** The labels of enumerations in its columns. */
  readonly labels: readonly string[];
  /** The publication, and which of its entries concern the table; null if it does not exist. */
  readonly publication: string | null;
  /** Whether the publication has all kinds of changes. */
  readonly isComplete: boolean;
  readonly parts: readonly TableRelation[];
};

export type Catalogue = {
  /** The text changes whenever the schema does. */
  readonly text: string;
  /** In the order of the mapping. */
  readonly tables: readonly SchemaSnapshot[];
};

/** Explains why the WAL omits some of a table's changes; undefined if it has all. */
export function replicationProblem(snapshot: SchemaSnapshot): string | undefined {
  const { oid, isComplete, parts } = snapshot;
  const name = qualifiedName(snapshot);
  if (oid === null) return `there is no table ${name}`;
  for (const part of parts) {
    const subject = part.oid === oid ? part.name : `${part.name}, which has rows of ${name},`;
    if (part.kind === "v" || part.kind === "m")
      return `${subject} is a view, which logical replication does not support`;
    if (part.kind !== "r" || !part.isLogged) return `${subject} is not WAL-logged`;
    if (part.loggedAs === null) return `${subject} is not in the publication`;
    if (part.isFiltered) return `${subject} is published with a row filter`;
  }
  return isComplete ? undefined : "the publication omits INSERT, UPDATE, DELETE or TRUNCATE";
}

/** Returns a table's name in SQL syntax. */
export function qualifiedName({ schema, table }: Pick<SchemaSnapshot, "schema" | "table">): string {
  const [quotedSchema, quotedTable] = [schema, table].map(
    (name) => `"${name.replaceAll('"', '""')}"`,
  );
  return schema === "public" ? `${quotedTable}` : `${quotedSchema}.${quotedTable}`;
}

/**
 * Whether a schema change left all rows unchanged, so that no item of the table is outdated.
 * @param empty the OIDs of the parts that have never had a row
 */
export function hasSameRows(
  before: SchemaSnapshot,
  after: SchemaSnapshot,
  empty: ReadonlySet<string>,
): boolean {
  const [old, present] = [before, after].map(({ parts, labels, ...rest }) => JSON.stringify(rest));
  if (old !== present || before.labels.some((label) => !after.labels.includes(label))) return false;
  const unmatched = new Map(before.parts.map((part) => [part.oid, JSON.stringify(part)]));
  for (const part of after.parts) {
    const previous = unmatched.get(part.oid);
    unmatched.delete(part.oid);
    if (previous === undefined ? !empty.has(part.oid) : previous !== JSON.stringify(part))
      return false;
  }
  return unmatched.size === 0;
}
