// Accepts `grace` and `graceMs`, which set how long a stale value may be served, in place of each
// other.

/**
 * Normalizes `graceMs` of a load or `grace` of a set. Release 0.6.0 ignored both, so no number may
 * fail the call: a fraction is rounded up, and a negative number or NaN means the default.
 */
export function graceAlias(given: number | string | undefined): number | string | undefined {
  if (typeof given !== "number") return given || undefined;
  return given >= 0 ? Math.ceil(given) : undefined;
}
