// Places voters for a new home region before the change takes effect (PROTOCOL §13). The placement
// request expires unless renewed, so after an interrupted change the placement reverts to the
// current home region.

import { message, struct, text } from "../../base/schema.js";
import { after, type Duration, distantPast, type Instant } from "../../base/time.js";
import { voterSpreadProblem } from "../../core/control/leader/vote-spread.js";
import type { ControlState } from "../../core/control/state/control-state.js";
import type { Raft } from "../../core/raft/raft.js";
import type { NodeId } from "../../model/ids.js";
import type { Clock } from "../../ports/clock.js";
import type { PeerCalls } from "../peer-calls.js";

export type VoterPlacementOptions = {
  readonly self: NodeId;
  readonly raft: Raft;
  readonly calls: PeerCalls;
  readonly clock: Clock;
  readonly leader: () => NodeId | undefined;
  readonly state: () => ControlState;
  readonly wake: () => void;
};

const requestFormat = message(struct({ home: text() }));
/** `missing` is the unmet requirement; empty if the voters are placed for that home region. */
const responseFormat = message(struct({ missing: text() }));

/** How long a placement request lasts unless it is renewed. */
const requestTtlMs: Duration = 3000;

export class VoterPlacement {
  readonly #options: VoterPlacementOptions;
  #requested = { home: "", until: distantPast };

  constructor(options: VoterPlacementOptions) {
    this.#options = options;
    options.calls.serve("home-votes", ({ payload, reply }) => {
      reply(
        responseFormat.encode({
          missing: this.#unmetRequirement(requestFormat.decode(payload).home),
        }),
      );
    });
  }

  /** The region for which voters are placed: the requested home, or else the current one. */
  regionAt(now: Instant): string {
    const { home, until } = this.#requested;
    // ⚑ voter-placement-request-expires
    const isRequested = now < until;
    return isRequested ? home : this.#options.state().settings.home;
  }

  /**
   * Asks the leader to place voters for a future home region. `done` receives the unmet
   * requirement, or an empty string once the region may become home. Repeat the call until then.
   */
  request(home: string, deadline: Instant, done: (missing: string) => void): void {
    const { self, calls, leader } = this.#options;
    const to = leader();
    if (to === undefined) done("there is no Raft leader");
    else if (to === self) done(this.#unmetRequirement(home));
    else {
      const payload = requestFormat.encode({ home });
      const call = {
        to,
        method: "home-votes",
        payload,
        deadline,
        decode: responseFormat.decode,
      } as const;
      calls.call(call, (outcome) => {
        done(
          outcome.kind === "answered"
            ? outcome.answer.missing
            : `the Raft leader ${to} is not responding`,
        );
      });
    }
  }

  #unmetRequirement(home: string): string {
    const { self, raft, clock, state, wake } = this.#options;
    if (raft.status().role !== "leader") return `${self} is not the Raft leader`;
    this.#requested = { home, until: after(clock.now(), requestTtlMs) };
    wake();
    // A change that is not committed may still be undone.
    const { voters, votersOutgoing } = raft.committedMembership();
    const ids = voters.map(({ id }) => id);
    const current = raft.membership().voters;
    const isSettled = votersOutgoing === undefined && current.every(({ id }) => ids.includes(id));
    if (!isSettled) return "a voter change is in progress";
    return voterSpreadProblem(state().nodes, home, ids) ?? "";
  }
}
