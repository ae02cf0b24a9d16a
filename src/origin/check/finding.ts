// The findings of `holdfast origin check`, and the quoting of names in their SQL. Table names are
// always schema-qualified, since the SQL may run with a different search path.

/** A problem in the database's setup. */
export type OriginFinding = {
  readonly problem: string;
  /** The fix as SQL, or as a comment if SQL cannot fix it. */
  readonly cure: string;
  /** If false, a worker can run without the fix, in a degraded way. */
  readonly isNeeded: boolean;
};

export function needed(problem: string, fix: string): OriginFinding {
  return { problem, cure: fix, isNeeded: true };
}

export function recommendation(problem: string, fix: string): OriginFinding {
  return { problem, cure: fix, isNeeded: false };
}

export function quoted(name: string): string {
  return `"${name.replaceAll('"', '""')}"`;
}

export function tableInSql(name: { readonly schema: string; readonly table: string }): string {
  return `${quoted(name.schema)}.${quoted(name.table)}`;
}
