// What `holdfast origin check` says of a database, and how it writes names into SQL: always with
// their schema, since whoever runs the SQL may have another search path.

/** Something that is missing in the database. */
export type OriginFinding = {
  readonly problem: string;
  /** SQL, or a comment where no SQL helps. */
  readonly cure: string;
  /** `false` = a worker runs without it, but worse. */
  readonly isNeeded: boolean;
};

export function needed(problem: string, cure: string): OriginFinding {
  return { problem, cure, isNeeded: true };
}

export function better(problem: string, cure: string): OriginFinding {
  return { problem, cure, isNeeded: false };
}

export function quoted(name: string): string {
  return `"${name.replaceAll('"', '""')}"`;
}

export function tableInSql(name: { readonly schema: string; readonly table: string }): string {
  return `${quoted(name.schema)}.${quoted(name.table)}`;
}
