// Tracks how long each voter has been unreachable, so that a short absence does not replace it.

import { after, type Duration, type Instant } from "../../base/time.js";
import type { VoterInput } from "../../core/control/leader/voter-replacement.js";
import type { ControlState } from "../../core/control/state/control-state.js";
import { majority } from "../../core/raft/quorum.js";
import type { RaftStatus } from "../../core/raft/status.js";
import type { NodeId, Term } from "../../model/ids.js";

/** The timeout after which a voter counts as absent. */
const unresponsiveMs: Duration = 1000;

/** Only absences observed while this node is the leader count. */
export class VoterAbsences {
  readonly #self: NodeId;
  readonly #since = new Map<NodeId, Instant>();
  #term: Term | undefined;

  constructor(self: NodeId) {
    this.#self = self;
  }

  /** The voters that should be replaced. */
  findLost(
    { term, membership, peers }: RaftStatus,
    { nodes, settings }: ControlState,
    now: Instant,
  ): Pick<VoterInput, "gone" | "wiped" | "leaving"> {
    if (term !== this.#term) this.#since.clear();
    this.#term = term;
    const { voters } = membership;
    const wiped = voters.filter(({ id, storeId }) => {
      const node = nodes.get(id);
      return id !== this.#self && node?.state === "ACTIVE" && node.storeId !== storeId;
    });
    const others = voters.filter((one) => one.id !== this.#self && !wiped.includes(one));
    const isAbsent = (id: NodeId): boolean => {
      const lastContactAt = peers.find((peer) => peer.id === id)?.lastContactAt;
      return lastContactAt === undefined || lastContactAt < after(now, -unresponsiveMs);
    };
    const absent = others.map(({ id }) => id).filter(isAbsent);
    for (const id of this.#since.keys()) if (!absent.includes(id)) this.#since.delete(id);
    for (const id of absent) if (!this.#since.has(id)) this.#since.set(id, now);
    // Replace a drained node without waiting for its return.
    // ⚑ drained-voter-is-not-awaited
    const isDrained = (id: NodeId): boolean => nodes.get(id)?.drained === true;
    // ⚑ short-absence-keeps-the-vote
    const gone = absent.filter(
      (id) => isDrained(id) || now >= after(this.#since.get(id) ?? now, settings.returnWaitMs),
    );
    // A voter that leaves while others are down would break the quorum.
    const leaving = others
      .map(({ id }) => id)
      .filter((id) => !absent.includes(id))
      .filter((id) => isDrained(id) || nodes.get(id)?.leftAt !== undefined);
    const remaining = voters.length - wiped.length - absent.length - leaving.length;
    // ⚑ majority-stays
    const keepsQuorum = remaining >= majority(voters.length);
    return { wiped: wiped.map(({ id }) => id), gone, leaving: keepsQuorum ? [] : leaving };
  }
}
