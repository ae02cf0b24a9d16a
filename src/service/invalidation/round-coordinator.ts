// Runs one cluster-wide invalidation of tags (a round) so that it also covers values that are being
// computed from other cached values (PROTOCOL §C4, I56). Each primary refuses to store such values
// from its part of the round until the round closes. The round is acknowledged only if none can
// have stopped doing so before the last part was applied:
//
//   fan out → close → fast: acknowledge
//                   → slow: read the shard map → same epochs: acknowledge
//                                              → otherwise: repeat
//                   → expired: repeat

import { utf8 } from "../../base/bytes.js";
import { hash32 } from "../../base/hash.js";
import { after, earlier } from "../../base/time.js";
import { CacheError } from "../../model/cache-error.js";
import { limits } from "../../model/limits.js";
import { withClockDrift } from "../../model/settings.js";
import type { AdminService } from "../admin/admin-service.js";
import type { DataNode } from "../data-node.js";
import type { FanOut, FanOutTerms } from "./fan-out.js";
import { inRound, type SharedRequest } from "./fan-out-message.js";
import { forEachNamespace, hasFailed } from "./namespace-lists.js";
import type { ReceiptPart } from "./receipt-part.js";
import type { Recipients, RoundNotices } from "./round-notices.js";

/** The parts of each namespace's request. */
type Results = readonly (readonly ReceiptPart[])[];
type Terms = Omit<FanOutTerms, "recipients">;

type Deps = {
  readonly node: DataNode;
  readonly fanOut: Pick<FanOut, "execute">;
  readonly notices: Pick<RoundNotices, "close">;
  readonly control: Pick<AdminService, "read">;
};

export class RoundCoordinator {
  readonly #deps: Deps;
  #lastId: number;

  constructor(deps: Deps) {
    this.#deps = deps;
    // A random start keeps the ids of all processes apart.
    const process = utf8(deps.node.bootId);
    this.#lastId = hash32(process) * 2 ** 16 + (hash32(process, 1) >>> 16);
  }

  /** @param requests one for each namespace, with the same tags */
  run(requests: readonly SharedRequest[], terms: Terms, done: (results: Results) => void): void {
    const { node, fanOut, notices } = this.#deps;
    const { clock, state } = node;
    if (requests[0]?.tags.length === 0) {
      forEachNamespace(requests, (request, end) => fanOut.execute(request, terms, end), done);
      return;
    }
    const { waiting, isBarrier, slots } = terms;
    const startedAt = clock.now();
    const startedWall = clock.wall();
    const { shards } = node.map();
    const allowedMs = Math.max(0, Math.min(waiting.deadline - startedAt, limits.roundMsMax));
    // ⚑ round-lifetime-allows-drift
    const lifetimeMs = Math.ceil(withClockDrift(allowedMs, state.settings));
    const ids: number[] = [];
    const recipients: Recipients = new Map();
    const start = (request: SharedRequest, end: (parts: readonly ReceiptPart[]) => void): void => {
      const round = { id: ++this.#lastId, lifetimeMs };
      ids.push(round.id);
      // ⚑ round-closes-last
      fanOut.execute(inRound(request, round), { waiting, isBarrier, slots, recipients }, end);
    };
    forEachNamespace(requests, start, (results) => {
      const now = clock.now();
      if (node.map().shards !== shards) this.#addPrimaries(recipients);
      notices.close(ids, recipients, now);
      // A suspended machine's monotonic clock stops.
      // ⚑ round-counts-suspension
      const tookMs = Math.max(now - startedAt, clock.wall() - startedWall - state.settings.slackMs);
      // ⚑ expired-round-repeats
      const hasExpired = tookMs > allowedMs;
      // ⚑ slow-round-checks-epochs
      const isFast =
        withClockDrift(tookMs, state.settings) < limits.derivedPauseMs - state.settings.slackMs;
      if ((isFast && !hasExpired) || results.some(hasFailed)) return done(results);
      const repeat = (): void => {
        if (clock.now() >= waiting.deadline) done(asUncertain(results, () => true));
        else
          this.run(requests, terms, (next) => done(asUncertain(next, (part) => hasFailed([part]))));
      };
      if (hasExpired) return repeat();
      // If the leader is slower than the round, repeating it is the better chance.
      this.#deps.control.read(earlier(waiting.deadline, after(now, tookMs)), (current, age) => {
        const isCurrent = ({ shard, epoch, error }: ReceiptPart): boolean =>
          error !== undefined || current.shards[shard]?.epoch === epoch;
        // ⚑ new-epoch-repeats-round
        if (age.confirmed && results.every((parts) => parts.every(isCurrent))) done(results);
        else repeat();
      });
    });
  }

  /** Retried parts may have reached nodes that had no primary when the round began. */
  #addPrimaries(recipients: Recipients): void {
    const { node } = this.#deps;
    for (const { primary } of node.map().shards) {
      if (primary !== undefined && primary.node !== node.self) recipients.set(primary.node, true);
    }
  }
}

/** Every shard has applied the round once, so a failure must not claim that it had no effect. */
function asUncertain(results: Results, isAffected: (part: ReceiptPart) => boolean): Results {
  const text = "the invalidation was slow and had to be repeated to cover nested loads";
  const uncertain = (part: ReceiptPart): ReceiptPart => {
    const reason = part.error?.message ?? "the request timed out";
    const error = new CacheError("INDETERMINATE", `${text}, but ${reason}`);
    return { ...part, isDelivered: false, error };
  };
  return results.map((parts) => parts.map((part) => (isAffected(part) ? uncertain(part) : part)));
}
