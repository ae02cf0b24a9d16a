// Warns about voters that cannot vote because their store id differs from the Raft membership
// (PROTOCOL R9), after a lost disk or a mistyped id. The reduced fault tolerance would otherwise go
// unnoticed until the next failure.

import type { ControlState } from "../../core/control/state/control-state.js";
import type { GroupMember } from "../../core/raft/membership.js";
import { lostVoteAdvice } from "../../model/cluster-health.js";
import type { NodeId } from "../../model/ids.js";
import type { Logger } from "../../ports/logger.js";
import type { PeerTransport } from "../../ports/peer-transport.js";

export type LostVotesOptions = {
  readonly self: GroupMember;
  readonly voters: () => readonly GroupMember[];
  readonly logger: Logger;
  readonly transport: Pick<PeerTransport, "peerInfo">;
};

export class LostVotes {
  readonly #options: LostVotesOptions;
  #reported: readonly NodeId[] = [];
  /** The inputs of the last check. */
  #lastInputs: readonly unknown[] = [];

  constructor(options: LostVotesOptions) {
    this.#options = options;
  }

  /** The voters that cannot vote. */
  list({ nodes }: ControlState): readonly NodeId[] {
    const { self, voters, transport } = this.#options;
    const storeOf = (id: NodeId): string | undefined => {
      if (id === self.id) return self.storeId;
      // Without a leader, a new store cannot register. Only its handshake shows it.
      const peer = transport.peerInfo(id);
      return (peer?.address !== undefined && peer.storeId) || nodes.get(id)?.storeId;
    };
    return voters()
      .filter(({ id, storeId }) => (storeOf(id) ?? storeId) !== storeId)
      .map(({ id }) => id);
  }

  /**
   * Logs a warning for each newly lost vote. Called often, since nodes and voters change
   * separately.
   */
  report(state: ControlState): void {
    const voters = this.#options.voters();
    if (this.#lastInputs[0] === state.nodes && this.#lastInputs[1] === voters) return;
    this.#lastInputs = [state.nodes, voters];
    const lost = this.list(state);
    for (const node of lost) {
      if (this.#reported.includes(node)) continue;
      const voter = voters.find(({ id }) => id === node);
      const hint = lostVoteAdvice(node);
      const fields = { voter: node, votingStore: voter?.storeId ?? "", hint };
      this.#options.logger.warn("a voter cannot vote: its data directory was replaced", fields);
    }
    this.#reported = lost;
  }
}
