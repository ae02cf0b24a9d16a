// Pauses a primary's writes while an in-sync backup writes its shutdown checkpoint (PROTOCOL §12).
// The backup is told the primary's last sequence, as proof that its checkpoint lacks no write.
//
//   paused ── the node leaves the in-sync set, or its next process acknowledges ──→ ended
//
// Invariant: no client write is acknowledged in this epoch while a failover could rely on a proof.

import type { NodeId } from "../../model/ids.js";
import { type Member, sameMember } from "../../model/shard-map.js";

export class SealingBackups {
  /** The latest process of each node that announced its seal in this epoch. */
  readonly #announced = new Map<NodeId, Member>();
  readonly #pausing = new Set<NodeId>();

  get pausesWrites(): boolean {
    return this.#pausing.size > 0;
  }

  add(member: Member): void {
    this.#announced.set(member.node, member);
    this.#pausing.add(member.node);
  }

  /** Such a process must not rejoin the in-sync set: its proof would be valid again. */
  has(member: Member): boolean {
    return sameMember(this.#announced.get(member.node), member);
  }

  /** A restarted process replaces its predecessor in the set, so this compares nodes. */
  configure(inSync: readonly Member[]): void {
    for (const node of this.#pausing) {
      // ⚑ removal-ends-the-pause
      if (!inSync.some((member) => member.node === node)) this.#pausing.delete(node);
    }
  }

  /** A restored replica discards its proof before it acknowledges anything. */
  onAck(from: Member): void {
    // ⚑ only-a-restored-backup-ends-the-pause
    if (this.pausesWrites && !this.has(from)) this.#pausing.delete(from.node);
  }
}
