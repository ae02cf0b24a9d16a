// Lets an adapter's loader keep its result out of the cache without reporting a failure of the
// origin, which could open the circuit breaker.

export class DeclinedLoad extends Error {
  override readonly name = "DeclinedLoad";
}

/** Compares error names, since an adapter and its client may come from different bundles. */
export function isDeclined(error: unknown): boolean {
  return error instanceof Error && error.name === "DeclinedLoad";
}
