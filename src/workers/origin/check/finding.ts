// The findings of `holdfast origin check`, and the quoting of names in their SQL. Table names are
// always schema-qualified, since the SQL may run with a different search path.

/** A problem in the database's setup. */
export type OriginFinding = {
  readonly problem: string;
  /** The fix as SQL, or as a comment if SQL cannot fix it. */
  readonly cure: string;
  /** If false, a worker can run without the fix, in a degraded way. */
  readonly isRequired: boolean;
};

export function requirement(problem: string, fix: string): OriginFinding {
  return { problem, cure: fix, isRequired: true };
}

export function recommendation(problem: string, fix: string): OriginFinding {
  return { problem, cure: fix, isRequired: false };
}

export function quoted(name: string): string {
  return `"${name.replaceAll('"', '""')}"`;
}

export function quoteTable(name: { readonly schema: string; readonly table: string }): string {
  return `${quoted(name.schema)}.${quoted(name.table)}`;
}

/** Several tables may need the same SQL. It keeps its first position and its strongest reason. */
export function withoutRepeats(findings: readonly OriginFinding[]): OriginFinding[] {
  const distinct = new Map<string, OriginFinding>();
  for (const finding of findings) {
    const key = finding.cure.startsWith("--") ? finding.problem : finding.cure;
    const first = distinct.get(key);
    if (!first || (finding.isRequired && !first.isRequired)) distinct.set(key, finding);
  }
  return [...distinct.values()];
}
