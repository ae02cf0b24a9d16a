// Computes the cluster version that a node must support to read the Raft log. An entry counts as
// soon as it is logged, even before it is committed. A node that cannot decode an entry must not
// receive it, or it would skip the entry and diverge ⚑.

import type { ClusterVersion } from "../../model/cluster-version.js";

/** Tracks the required version as entries are appended and truncated. */
export class LogVersion {
  /** The index and new version of each upgrade, in log order. */
  readonly #upgrades: { readonly index: number; readonly version: ClusterVersion }[];

  /** @param version the version needed for the beginning of the log */
  constructor(version: ClusterVersion) {
    this.#upgrades = [{ index: 0, version }];
  }

  /** The version needed for the whole log. */
  get required(): ClusterVersion {
    return this.#upgrades[this.#upgrades.length - 1]?.version ?? 1;
  }

  onAppend(index: number, version: ClusterVersion): void {
    if (version > this.required) this.#upgrades.push({ index, version });
  }

  /** Handles a truncation of the log from `index` on. */
  onTruncate(index: number): void {
    while (
      this.#upgrades.length > 1 &&
      (this.#upgrades[this.#upgrades.length - 1]?.index ?? 0) >= index
    ) {
      this.#upgrades.pop();
    }
  }
}
