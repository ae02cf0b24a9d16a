// The memory that a whole node process may use (docs/operations/sizing.md). `cachectl size` plans
// with it, and a node collects garbage to stay within it.

const mib = 1024 ** 2;

/** The memory of the container or machine for a node with this `--memory`. */
export function containerBytesFor(memoryBytes: number): number {
  return memoryBytes + 320 * mib + Math.min(memoryBytes / 4, 256 * mib);
}
