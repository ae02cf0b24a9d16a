// How often randomized tests repeat. The nightly job `seeds` runs every test file that imports this
// one again, with THOROUGH=1.

/** Selects the number of seeds or samples. The usual number must still reach every kind of case. */
export function repetitions(counts: { readonly usual: number; readonly thorough: number }): number {
  return process.env["THOROUGH"] === "1" ? counts.thorough : counts.usual;
}
