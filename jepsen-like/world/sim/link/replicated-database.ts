// A primary database with replicas that replay its log at their own pace. A row's value is the
// position of its last commit, so the age of a cached value is evident.

export class ReplicatedDatabase {
  /** The key of each commit. */
  readonly #log: string[] = [];

  get position(): number {
    return this.#log.length;
  }

  /** Changes a row, and returns its new value. */
  commit(key: string): number {
    return this.#log.push(key);
  }

  /** The row on a server that has replayed up to a position. */
  read(key: string, position = this.position): number {
    return position === 0 ? 0 : this.#log.lastIndexOf(key, position - 1) + 1;
  }
}

export type DatabaseReplica = { replayed: number; isStalled: boolean };
