// Helpers for the allow-lists of the ORM syntax tree walkers. An unknown node might read any table,
// so its query bypasses the cache.

/** The reason for bypassing a query that contains this node. */
export function unknownNode(name: string): string {
  return `it contains ${name}, which the adapter does not understand`;
}

/** The reason for bypassing a query if the node has a property outside of `allowed`. */
export function unknownProperty(node: object, allowed: ReadonlySet<string>): string | undefined {
  const [name] =
    Object.entries(node).find(([key, value]) => value !== undefined && !allowed.has(key)) ?? [];
  return name === undefined ? undefined : unknownNode(`"${name}"`);
}

/** A set of the names in a text, which are separated by white space. */
export function nameSet(names: string): ReadonlySet<string> {
  return new Set(names.trim().split(/\s+/));
}
